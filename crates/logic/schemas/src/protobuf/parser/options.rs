//! Parses options, whose values are in Protobuf's text format.

use std::collections::BTreeMap;
use std::mem;

use super::tokens::Tokens;
use crate::protobuf::Checked;
use crate::protobuf::features::FEATURES;
use crate::protobuf::setting::{Setting, Value};

impl Tokens<'_> {
    pub fn option_statement(&mut self, depth: usize) -> Checked<Setting> {
        self.require("option")?;
        let option = self.option(depth)?;
        self.require(";")?;
        Ok(option)
    }

    /// The options in brackets, if there are any. `default` and `json_name` come last, as in the canonical text.
    pub fn option_list(&mut self, depth: usize) -> Checked<Vec<Setting>> {
        let mut options = Vec::new();
        if self.eat("[") {
            while self.next != "]" && (options.is_empty() || self.eat(",")) {
                options.push(self.option(depth)?);
            }
            self.require("]")?;
        }
        options.sort_by_key(|option| ["default", "json_name"].iter().position(|last| *last == option.name));
        Ok(options)
    }

    fn option(&mut self, mut depth: usize) -> Checked<Setting> {
        let (name, mut path) = (self.option_name()?, Vec::new());
        while self.eat(".") {
            depth = self.below(depth)?;
            path.push(self.option_name()?);
        }
        self.has_features |= name == FEATURES;
        self.require("=")?;
        Ok(Setting { name, path, value: self.value(depth)? })
    }

    fn option_name(&mut self) -> Checked<String> {
        if !self.eat("(") {
            return self.name();
        }
        let name = self.dotted_name()?;
        self.require(")")?;
        Ok(format!("({name})"))
    }

    fn value(&mut self, depth: usize) -> Checked<Value> {
        if !self.eat("[") {
            return self.item(depth);
        }
        let mut items = Vec::new();
        while !self.eat("]") {
            items.push(self.item(depth)?);
            if self.next != "]" {
                self.require(",")?;
            }
        }
        Ok(Value::List(items))
    }

    fn item(&mut self, depth: usize) -> Checked<Value> {
        match self.next {
            "{" => self.members("}", self.below(depth)?),
            "<" => self.members(">", self.below(depth)?),
            _ if self.is_at_string() => self.bytes().map(Value::Text),
            _ => self.word().map(Value::Word),
        }
    }

    /// The values of a name that is repeated become one list.
    fn members(&mut self, end: &str, depth: usize) -> Checked<Value> {
        self.take();
        let (mut members, mut positions) = (Vec::<(String, Value)>::new(), BTreeMap::new());
        while !self.eat(end) {
            let name = self.member_name()?;
            self.eat(":");
            let value = self.value(depth)?;
            let position = *positions.entry(name.clone()).or_insert(members.len());
            if let Some((_, earlier)) = members.get_mut(position) {
                let mut items = mem::replace(earlier, Value::List(Vec::new())).into_items();
                items.extend(value.into_items());
                *earlier = Value::List(items);
            } else {
                members.push((name, value));
            }
            while self.eat(",") || self.eat(";") {}
        }
        Ok(Value::Message(members))
    }

    fn member_name(&mut self) -> Checked<String> {
        if !self.eat("[") {
            return self.name();
        }
        let mut name = self.dotted_name()?;
        if self.eat("/") {
            name = name + "/" + &self.dotted_name()?;
        }
        self.require("]")?;
        Ok(format!("[{name}]"))
    }
}
