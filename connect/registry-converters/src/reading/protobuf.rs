//! Protobuf's binary data. Maps and well-known types are read from their JSON, and so are messages with fields that the schema lacks.

use connect_model::Value;
use schemas::protobuf::{Message, Unread};

use super::{Reader, misfit, oneof};
use crate::scalars::of_datum;
use crate::shape::{Form, Member, Outcome, Shape, failed};

impl Reader<'_> {
    pub(super) fn message(&mut self, shape: &Shape, message: &Message<'_>) -> Outcome<Value> {
        let Form::Struct(members) = &shape.form else { return Err(misfit(shape)) };
        self.spend(1)?;
        self.fields(members, message).map(Value::Struct)
    }

    fn fields(&mut self, members: &[Member], message: &Message<'_>) -> Outcome<Vec<Value>> {
        let mut values = Vec::with_capacity(members.len());
        for Member { name, number, shape, default, .. } in members {
            let value = match (&shape.form, message.field(*number)) {
                (Form::Union(branches), _) => self.fields(branches, message).map(oneof),
                (_, Some(field)) => self.field(shape, field),
                (_, None) => self.value(shape, default),
            };
            values.push(value.map_err(|error| error.in_field(name))?);
        }
        Ok(values)
    }

    fn field(&mut self, shape: &Shape, field: Unread<'_>) -> Outcome<Value> {
        match &shape.form {
            Form::Scalar
                if let Some(datum) = field.datum()
                    && let Some(value) = of_datum(&shape.schema, datum) =>
            {
                self.spend_on(datum).map(|()| value)
            }
            Form::Struct(_) if let Some(message) = field.message() => self.message(shape, &message),
            Form::Array(items) if let Some(list) = field.list() => {
                self.spend(1)?;
                list.values().map(|item| self.field(items, item)).collect::<Outcome<_>>().map(Value::Array)
            }
            _ => self.text(shape, &field.json().map_err(failed)?),
        }
    }
}
