//! Walks the tree for one record: the order of evaluation, the absorption of errors, and the macros.

use crate::budget::{Budget, ITEM_STEPS};
use crate::errors::{EvaluationError, Outcome, failed};
use crate::operators::{self, Operator};
use crate::record::{Field, Fields, Record, Texts};
use crate::syntax::{Expression, Kind, Macro};
use crate::usage::Usage;
use crate::values::{Shared, Value, wrong_types};

/// The cost of the message of an error that is absorbed.
const ERROR_STEPS: usize = 8 * ITEM_STEPS;

pub(crate) fn evaluate(
    expression: &Expression,
    usages: &[Usage; 2],
    rejects_spelled_numbers: bool,
    record: &Record<'_>,
) -> Outcome<bool> {
    let texts = Texts::default();
    let budget = Budget::for_record(record.size_bytes());
    Evaluation {
        fields: Fields::new(record, &texts, usages),
        variables: Vec::new(),
        budget,
        rejects_spelled_numbers,
    }
    .test(expression)
}

/// What `finish` makes of the result. `known` has the fields that need not be read from the bytes of the record.
pub(crate) fn with_decoded<T>(
    expression: &Expression,
    usages: &[Usage; 2],
    record: &Record<'_>,
    known: [Option<(Field, Value<'_>)>; 2],
    budget: Budget,
    finish: fn(&Value<'_>, &mut Budget) -> Outcome<T>,
) -> Outcome<T> {
    let texts = Texts::default();
    let mut fields = Fields::new(record, &texts, usages);
    known.into_iter().flatten().for_each(|(field, value)| fields.set(field, value));
    let mut evaluation = Evaluation { fields, variables: Vec::new(), budget, rejects_spelled_numbers: true };
    finish(&evaluation.value(expression)?, &mut evaluation.budget)
}

struct Evaluation<'a, 'r> {
    fields: Fields<'a, 'r>,
    /// Of the enclosing macros, the outermost first.
    variables: Vec<Value<'a>>,
    budget: Budget,
    rejects_spelled_numbers: bool,
}

impl<'a> Evaluation<'a, '_> {
    /// Evaluates a condition. No value that it makes outlives it, so their memory is refunded.
    fn test(&mut self, condition: &'a Expression) -> Outcome<bool> {
        let mark = self.budget.mark();
        let value = self.value(condition);
        self.budget.release(mark);
        match value? {
            Value::Bool(truth) => Ok(truth),
            other => Err(EvaluationError::Failed(format!("expected a bool, found {}", other.type_name()))),
        }
    }

    fn value(&mut self, expression: &'a Expression) -> Outcome<Value<'a>> {
        self.budget.spend(ITEM_STEPS)?;
        let operands = &expression.operands[..];
        match &expression.kind {
            Kind::Null => Ok(Value::Null),
            Kind::Bool(truth) => Ok(Value::Bool(*truth)),
            Kind::Int(number) => Ok(Value::Int(*number)),
            Kind::Uint(number) => Ok(Value::Uint(*number)),
            Kind::Double(number) => Ok(Value::Double(*number)),
            Kind::Text(text) => Ok(Value::borrowed(text)),
            Kind::Bytes(bytes) => Ok(Value::Bytes(Shared::Borrowed(bytes))),
            Kind::Field(field) => self.fields.get(*field, &mut self.budget),
            Kind::HasField(field) => Ok(Value::Bool(self.fields.has(*field))),
            Kind::Variable(place) => Ok(self.variables[*place].clone()),
            Kind::List => Value::list(self.values(operands)?, &mut self.budget),
            Kind::Map => self.map(operands),
            Kind::Select(name) | Kind::Has(name) => match (self.value(&operands[0])?, &expression.kind) {
                (Value::Map(map), Kind::Select(_)) => map.require(&Value::borrowed(name), &mut self.budget),
                (Value::Map(map), _) => {
                    Ok(Value::Bool(map.find(&Value::borrowed(name), &mut self.budget)?.is_some()))
                }
                (other, _) => Err(wrong_types(&format!("the field `{name:.64}`"), &[&other])),
            },
            Kind::Not => Ok(Value::Bool(!self.test(&operands[0])?)),
            Kind::Negate => operators::negate(&self.value(&operands[0])?),
            Kind::Binary(operator) => {
                let left = self.value(&operands[0])?;
                if let (Operator::In, Value::Text(text)) = (operator, &left)
                    && let Some(is_member) = self.is_among_literals(text, &operands[1])?
                {
                    return Ok(Value::Bool(is_member));
                }
                let right = self.value(&operands[1])?;
                let result = operator.apply(&left, &right, &mut self.budget)?;
                if self.rejects_spelled_numbers && operator.misses_spelled_number(&left, &right, &result) {
                    return Err(failed(
                        "a number is compared with the same number as a string; convert the string with int() or double()",
                    ));
                }
                Ok(result)
            }
            Kind::And | Kind::Or => {
                let decisive = matches!(expression.kind, Kind::Or);
                self.decide(decisive, operands.len(), &|this, at| this.test(&operands[at]))
            }
            Kind::Conditional => {
                let branch = if self.test(&operands[0])? { 1 } else { 2 };
                self.value(&operands[branch])
            }
            Kind::Call(function) => function.call(&self.values(operands)?, &mut self.budget),
            Kind::Matches(pattern) => match self.value(&operands[0])? {
                Value::Text(text) => pattern.is_found(&text, &mut self.budget).map(Value::Bool),
                other => Err(wrong_types("`matches`", &[&other])),
            },
            Kind::Macro(kind) => self.iterate(*kind, &operands[0], &operands[1..]),
        }
    }

    /// Searches a list such as `["DE", "FR"]` without building it. `None` for any other expression.
    fn is_among_literals(&mut self, text: &str, list: &Expression) -> Outcome<Option<bool>> {
        let mut is_member = matches!(list.kind, Kind::List).then_some(false);
        for item in &list.operands {
            let (Some(is_found), Kind::Text(literal)) = (&mut is_member, &item.kind) else { return Ok(None) };
            self.budget.spend(ITEM_STEPS + literal.len().min(text.len()) / 4)?;
            *is_found |= **literal == *text;
        }
        Ok(is_member)
    }

    fn values(&mut self, expressions: &'a [Expression]) -> Outcome<Vec<Value<'a>>> {
        self.budget.allocate(expressions.len() * size_of::<Value<'_>>())?;
        let mut values = Vec::with_capacity(expressions.len());
        for expression in expressions {
            values.push(self.value(expression)?);
        }
        Ok(values)
    }

    fn map(&mut self, keys_and_values: &'a [Expression]) -> Outcome<Value<'a>> {
        let mut entries = Vec::new();
        for [key, value] in keys_and_values.as_chunks().0 {
            let entry = (self.value(key)?, self.value(value)?);
            self.budget.push(&mut entries, entry)?;
        }
        match Value::map(entries, &mut self.budget)? {
            Value::Map(map) if map.len() * 2 < keys_and_values.len() => Err(failed("a map has a key twice")),
            map => Ok(map),
        }
    }

    /// `decisive` as soon as one of `count` conditions has that result, even if others have failed.
    fn decide(
        &mut self,
        decisive: bool,
        count: usize,
        condition: &dyn Fn(&mut Self, usize) -> Outcome<bool>,
    ) -> Outcome<Value<'a>> {
        let mut first_error = None;
        for at in 0..count {
            match condition(self, at) {
                Ok(truth) if truth == decisive => return Ok(Value::Bool(decisive)),
                Ok(_) => {}
                Err(EvaluationError::TooCostly) => return Err(EvaluationError::TooCostly),
                Err(error @ EvaluationError::Failed(_)) => {
                    self.budget.spend(ERROR_STEPS)?;
                    first_error.get_or_insert(error);
                }
            }
        }
        first_error.map_or(Ok(Value::Bool(!decisive)), Err)
    }

    /// Runs a macro over the items of a list or the keys of a map.
    fn iterate(
        &mut self,
        kind: Macro,
        range: &'a Expression,
        arguments: &'a [Expression],
    ) -> Outcome<Value<'a>> {
        let range = self.value(range)?;
        let (count, item): (_, &dyn Fn(usize) -> Value<'a>) = match &range {
            Value::List(list) => (list.len(), &|at| list[at].clone()),
            Value::Map(map) => (map.len(), &|at| map[at].0.clone()),
            _ => return Err(wrong_types("a macro over a list or map", &[&range])),
        };
        let test = |this: &mut Self, at| this.with_variable(item(at), &arguments[0], Self::test);
        let mut results = Vec::new();
        match kind {
            Macro::All | Macro::Exists => return self.decide(kind == Macro::Exists, count, &test),
            Macro::ExistsOne => {
                let hits =
                    (0..count).try_fold(0, |hits, at| test(self, at).map(|hit| hits + usize::from(hit)))?;
                return Ok(Value::Bool(hits == 1));
            }
            Macro::Filter => {
                for at in 0..count {
                    if test(self, at)? {
                        self.budget.push(&mut results, item(at))?;
                    }
                }
            }
            Macro::Map => {
                for at in 0..count {
                    if arguments.len() == 1 || test(self, at)? {
                        let result =
                            self.with_variable(item(at), &arguments[arguments.len() - 1], Self::value)?;
                        self.budget.push(&mut results, result)?;
                    }
                }
            }
        }
        Value::list(results, &mut self.budget)
    }

    fn with_variable<T>(
        &mut self,
        variable: Value<'a>,
        expression: &'a Expression,
        evaluate: fn(&mut Self, &'a Expression) -> Outcome<T>,
    ) -> Outcome<T> {
        self.variables.push(variable);
        let result = evaluate(self, expression);
        self.variables.pop();
        result
    }
}
