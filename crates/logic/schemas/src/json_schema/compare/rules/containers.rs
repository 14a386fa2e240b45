//! The rules for objects and arrays.

use super::Check;
use super::undeclared::{ITEMS, PROPERTIES, undeclared};
use crate::json_schema::compare::finding::{Problem, Step, Value};
use crate::json_schema::model::{Allowed, Array, NodeId, Object, Shape};

impl<'a> Check<'a, '_> {
    pub(super) fn objects(&mut self, writer: &'a Object, reader: &'a Object) {
        for (name, &read) in &reader.properties {
            let step = Step::Member("properties", name);
            let is_required = reader.required.contains(name);
            let must_be_written = is_required && !self.readers[read].has_default;
            if let Some(&written) = writer.properties.get(name) {
                if must_be_written && !writer.required.contains(name) {
                    self.refuse(
                        Step::Member("required", name),
                        "REQUIRED_ATTRIBUTE_ADDED",
                        Problem::Required,
                    );
                }
                self.include(step, written, read);
            } else if let Some(allowed) = self.allowed_for(name, writer, self.writers) {
                let if_open = match (must_be_written, is_required) {
                    (true, _) => ("REQUIRED_PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL", Problem::RequiredOnlyRead),
                    (_, true) => {
                        ("REQUIRED_PROPERTY_WITH_DEFAULT_ADDED_TO_OPEN_CONTENT_MODEL", Problem::OnlyRead)
                    }
                    _ => ("OPTIONAL_PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL", Problem::OnlyRead),
                };
                self.only_read(step, allowed, read, &PROPERTIES, if_open);
                if must_be_written && allowed != Allowed::All {
                    self.refuse(step, "REQUIRED_PROPERTY_ADDED_TO_UNOPEN_CONTENT_MODEL", Problem::Required);
                }
            }
        }
        for (name, &written) in
            writer.properties.iter().filter(|(name, _)| !reader.properties.contains_key(*name))
        {
            if let Some(allowed) = self.allowed_for(name, reader, self.readers) {
                self.only_written(Step::Member("properties", name), written, allowed, &PROPERTIES);
            }
        }
        for name in reader.required.difference(&writer.required) {
            // The loop above has handled the properties for which either schema has a constraint.
            let is_unconstrained = |read: &NodeId| {
                let read = &self.readers[*read];
                matches!(read.shape, Shape::Anything)
                    && !read.has_default
                    && !writer.properties.contains_key(name)
            };
            if reader.properties.get(name).is_none_or(is_unconstrained) {
                self.refuse(Step::Member("required", name), "REQUIRED_ATTRIBUTE_ADDED", Problem::Required);
            }
        }
        self.patterns(writer, reader);
        self.subschemas("propertyNames", writer.property_names, reader.property_names);
        self.dependencies(writer, reader);
        self.others(writer.others, reader.others, &PROPERTIES);
    }

    pub(super) fn arrays(&mut self, writer: &Array, reader: &Array) {
        self.subschemas("items", writer.items, reader.items);
        self.subschemas("contains", writer.contains, reader.contains);
        let (may_write, may_read) =
            (undeclared(writer.others, self.writers), undeclared(reader.others, self.readers));
        let if_open = ("ITEM_ADDED_TO_OPEN_CONTENT_MODEL", Problem::OnlyRead);
        for index in 0.. {
            let step = Step::Item(index);
            match (writer.tuple.get(index), reader.tuple.get(index)) {
                (Some(&written), Some(&read)) => _ = self.include(step, written, read),
                (Some(&written), None) => self.only_written(step, written, may_read, &ITEMS),
                (None, Some(&read)) => self.only_read(step, may_write, read, &ITEMS, if_open),
                (None, None) => break,
            }
        }
        self.others(writer.others, reader.others, &ITEMS);
        if reader.is_unique && !writer.is_unique {
            self.constraint("uniqueItems", "UNIQUE_ITEMS_ADDED", None, Value::Json("true"));
        }
    }

    /// A pattern that only one schema has is treated like a property that only one schema declares.
    fn patterns(&mut self, writer: &'a Object, reader: &'a Object) {
        let (may_write, may_read) =
            (undeclared(writer.others, self.writers), undeclared(reader.others, self.readers));
        let if_open = ("OPTIONAL_PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL", Problem::OnlyRead);
        for (pattern, &read) in &reader.patterns {
            let step = Step::Member("patternProperties", pattern);
            match writer.patterns.get(pattern) {
                Some(&written) => _ = self.include(step, written, read),
                None => self.only_read(step, may_write, read, &PROPERTIES, if_open),
            }
        }
        for (pattern, &written) in writer.patterns.iter().filter(|(it, _)| !reader.patterns.contains_key(*it))
        {
            self.only_written(Step::Member("patternProperties", pattern), written, may_read, &PROPERTIES);
        }
    }

    fn dependencies(&mut self, writer: &Object, reader: &'a Object) {
        for (name, read) in &reader.dependent_names {
            let kind = match writer.dependent_names.get(name) {
                None => "DEPENDENCY_ARRAY_ADDED",
                Some(written) if read.is_subset(written) => continue,
                Some(written) if written.is_subset(read) => "DEPENDENCY_ARRAY_EXTENDED",
                Some(_) => "DEPENDENCY_ARRAY_CHANGED",
            };
            self.refuse(Step::Member("dependencies", name), kind, Problem::Dependency(name));
        }
        for (name, &read) in &reader.dependent_schemas {
            let step = Step::Member("dependencies", name);
            match writer.dependent_schemas.get(name) {
                Some(&written) => _ = self.include(step, written, read),
                None => self.refuse(step, "DEPENDENCY_SCHEMA_ADDED", Problem::Dependency(name)),
            }
        }
    }
}
