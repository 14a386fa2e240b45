//! What the data files of a table look like: their schema, partitions, directory and compression.

use std::collections::BTreeMap;

use arrow_schema::Fields;
use connector::Fault;
use iceberg::arrow::schema_to_arrow_schema;
use iceberg::spec::{MappedField, PartitionSpecRef, SchemaRef, TableProperties, Type};
use iceberg::writer::file_writer::ParquetWriterBuilder;
use iceberg::writer::file_writer::location_generator::DefaultLocationGenerator;

use crate::library::unsupported;
use crate::rows::{Matching, Partitioner};
use crate::settings::Rules;
use crate::table::Table;

pub(crate) struct Shape {
    pub(crate) schema: SchemaRef,
    pub(crate) spec: PartitionSpecRef,
    pub(crate) matching: Matching,
    pub(crate) partitioner: Partitioner,
    pub(crate) columns: Fields,
    pub(crate) directory: DefaultLocationGenerator,
    pub(crate) writer: ParquetWriterBuilder,
    /// Before compression.
    pub(crate) file_bytes_max: usize,
}

impl Shape {
    pub(crate) fn of(Table { metadata, .. }: &Table, rules: &Rules) -> Result<Self, Fault> {
        let (schema, spec) = (metadata.current_schema().clone(), metadata.default_partition_spec().clone());
        if let Some(column) =
            schema.field_id_to_fields().values().find(|it| matches!(*it.field_type, Type::Variant(_)))
        {
            return Err(unsupported(format!(
                "the type variant of the column {} is not supported",
                column.name
            )));
        }
        if metadata.properties().contains_key("encryption.key-id") {
            return Err(unsupported("encryption.key-id is not supported"));
        }
        let mut properties = metadata.properties().clone();
        properties.extend(rules.write_properties.clone());
        // The library leaves long strings out of the bounds of a row group. With several groups, readers would then skip rows.
        properties.insert("write.parquet.row-group-size-bytes".into(), (1_u64 << 40).to_string());
        let (properties, mut matching) = (TableProperties::new(&properties), rules.matching.clone());
        let mapping = properties.default_name_mapping().map_err(unsupported)?;
        mapping.iter().flat_map(|it| it.fields()).for_each(|field| add_aliases(field, &mut matching.aliases));
        Ok(Self {
            matching,
            partitioner: Partitioner::new(&schema, &spec).map_err(unsupported)?,
            columns: schema_to_arrow_schema(&schema).map_err(unsupported)?.fields,
            directory: DefaultLocationGenerator::new(metadata).map_err(unsupported)?,
            writer: ParquetWriterBuilder::from_table_properties(&properties, schema.clone())
                .map_err(unsupported)?,
            file_bytes_max: properties.write_target_file_size_bytes().map_err(unsupported)?,
            schema,
            spec,
        })
    }
}

fn add_aliases(field: &MappedField, aliases: &mut BTreeMap<i32, Vec<String>>) {
    aliases.extend(field.field_id().map(|id| (id, field.names().to_vec())));
    field.fields().iter().for_each(|inner| add_aliases(inner, aliases));
}
