//! The grammar of selectors.

use std::collections::BTreeSet;

use super::tokens::Token;

const DEPTH_MAX: usize = 100;

#[derive(Clone, Debug)]
pub(super) enum Expression {
    Null,
    Bool(bool),
    Integer(i64),
    Decimal(f64),
    Text(String),
    Name(String),
    Not(Box<Self>),
    Negative(Box<Self>),
    And(Vec<Self>),
    Or(Vec<Self>),
    Compare(&'static str, Box<[Self; 2]>),
    Calculate(&'static str, Box<[Self; 2]>),
    /// The value, and the two ends.
    Between(Box<[Self; 3]>),
    IsNull(Box<Self>),
    In(Box<Self>, BTreeSet<String>),
    Like(Box<Self>, Vec<Wanted>),
}

/// A part of the pattern of LIKE.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Wanted {
    This(char),
    AnyOne,
    AnyMany,
}

/// What can be known without a message.
#[derive(Clone, Copy, PartialEq)]
enum Type {
    Condition,
    Number,
    String,
    Unknown,
}

type Parsed = Result<Expression, String>;

pub(super) fn condition(mut tokens: Vec<Token>) -> Parsed {
    tokens.reverse();
    let mut parser = Parser { tokens, depth: 0 };
    let whole = parser.junction("OR")?;
    if parser.tokens.is_empty() { whole.of(Type::Condition) } else { Err(parser.expected("the end")) }
}

impl Expression {
    fn known_type(&self) -> Type {
        match self {
            Self::Null | Self::Name(_) => Type::Unknown,
            Self::Integer(_) | Self::Decimal(_) | Self::Negative(_) | Self::Calculate(..) => Type::Number,
            Self::Text(_) => Type::String,
            _ => Type::Condition,
        }
    }

    fn of(self, wanted: Type) -> Parsed {
        let name = |it| ["a condition", "a number", "a string"][it as usize];
        match self.known_type() {
            found if found == wanted || found == Type::Unknown => Ok(self),
            found => Err(format!("expected {}, and found {}", name(wanted), name(found))),
        }
    }

    /// Strings are ordered, too, as in ActiveMQ and Artemis.
    fn ordered(self) -> Parsed {
        if self.known_type() == Type::String { Ok(self) } else { self.of(Type::Number) }
    }
}

struct Parser {
    /// The next one is the last.
    tokens: Vec<Token>,
    depth: usize,
}

impl Parser {
    fn take(&mut self, words: &[&str]) -> Option<&'static str> {
        match self.tokens.pop_if(|it| matches!(it, Token::Word(word) if words.contains(word)))? {
            Token::Word(word) => Some(word),
            _ => None,
        }
    }

    fn expect(&mut self, word: &str) -> Result<(), String> {
        self.take(&[word]).map(drop).ok_or_else(|| self.expected(word))
    }

    fn expected(&self, what: &str) -> String {
        let found = match self.tokens.last() {
            None => "the end",
            Some(Token::Word(word)) => word,
            Some(Token::Name(name)) => name,
            Some(Token::Text(_)) => "a string",
            Some(_) => "a number",
        };
        format!("expected {what}, and found {found}")
    }

    /// Counts a level of the tree, which is evaluated and dropped by recursion.
    fn descend(&mut self) -> Result<(), String> {
        self.depth += 1;
        if self.depth > DEPTH_MAX { Err("it is nested more than 100 levels deep".to_owned()) } else { Ok(()) }
    }

    fn nested(&mut self, parse: fn(&mut Self) -> Parsed) -> Parsed {
        let depth = self.depth;
        let parsed = self.descend().and_then(|()| parse(self));
        self.depth = depth;
        parsed
    }

    fn junction(&mut self, word: &str) -> Parsed {
        let mut parts = Vec::new();
        while parts.is_empty() || self.take(&[word]).is_some() {
            parts.push(if word == "OR" { self.junction("AND") } else { self.negation() }?);
        }
        if parts.len() == 1 {
            return Ok(parts.remove(0));
        }
        let parts = parts.into_iter().map(|it| it.of(Type::Condition)).collect::<Result<_, _>>()?;
        Ok(if word == "OR" { Expression::Or(parts) } else { Expression::And(parts) })
    }

    fn negation(&mut self) -> Parsed {
        match self.take(&["NOT"]) {
            Some(_) => Ok(Expression::Not(self.nested(Self::negation)?.of(Type::Condition)?.into())),
            None => self.comparison(),
        }
    }

    fn comparison(&mut self) -> Parsed {
        let left = self.sum()?;
        if let Some(operator) = self.take(&["=", "<>", "<", "<=", ">", ">="]) {
            let sides = match (operator, self.sum()?) {
                ("=" | "<>", right) => [left, right],
                (_, right) => [left.ordered()?, right.ordered()?],
            };
            return Ok(Expression::Compare(operator, sides.into()));
        }
        let (is_test, is_negated) = (self.take(&["IS"]).is_some(), self.take(&["NOT"]).is_some());
        let positive = match self.take(if is_test { &["NULL"] } else { &["BETWEEN", "IN", "LIKE"] }) {
            Some("NULL") => Expression::IsNull(left.into()),
            Some("BETWEEN") => {
                let (low, (), high) = (self.sum()?, self.expect("AND")?, self.sum()?);
                Expression::Between([left.ordered()?, low.ordered()?, high.ordered()?].into())
            }
            Some("IN") => {
                let mut texts = vec![self.expect("(").and_then(|()| self.text())?];
                while self.take(&[","]).is_some() {
                    texts.push(self.text()?);
                }
                self.expect(")")?;
                Expression::In(left.of(Type::String)?.into(), texts.into_iter().collect())
            }
            Some(_) => Expression::Like(left.of(Type::String)?.into(), self.pattern()?),
            None if is_test => return Err(self.expected("NULL")),
            None if is_negated => return Err(self.expected("BETWEEN, IN or LIKE")),
            None => left,
        };
        Ok(if is_negated { Expression::Not(positive.into()) } else { positive })
    }

    fn pattern(&mut self) -> Result<Vec<Wanted>, String> {
        let (text, escape) = (self.text()?, self.take(&["ESCAPE"]).map(|_| self.text()).transpose()?);
        let escape =
            escape.map(|it| it.parse::<char>()).transpose().map_err(|_| "ESCAPE needs one character")?;
        let (mut letters, mut pattern) = (text.chars().peekable(), Vec::new());
        while let Some(letter) = letters.next() {
            let is_special = |next: &char| Some(letter) == escape && ['%', '_', letter].contains(next);
            pattern.push(match (letters.next_if(is_special), letter) {
                (None, '%') => Wanted::AnyMany,
                (None, '_') => Wanted::AnyOne,
                (escaped, _) => Wanted::This(escaped.unwrap_or(letter)),
            });
        }
        Ok(pattern)
    }

    fn text(&mut self) -> Result<String, String> {
        match self.tokens.pop_if(|it| matches!(it, Token::Text(_))) {
            Some(Token::Text(text)) => Ok(text),
            _ => Err(self.expected("a string")),
        }
    }

    fn sum(&mut self) -> Parsed {
        self.chain(&["+", "-"], |parser| parser.chain(&["*", "/", "%"], Self::operand))
    }

    fn chain(&mut self, operators: &[&str], part: fn(&mut Self) -> Parsed) -> Parsed {
        let (depth, mut left) = (self.depth, part(self)?);
        while let Some(operator) = self.take(operators) {
            self.descend()?;
            left = Expression::Calculate(
                operator,
                [left.of(Type::Number)?, part(self)?.of(Type::Number)?].into(),
            );
        }
        self.depth = depth;
        Ok(left)
    }

    fn operand(&mut self) -> Parsed {
        let integer = |value: i128| {
            i64::try_from(value).map(Expression::Integer).map_err(|_| format!("{value} is too large"))
        };
        let missing = self.expected("a value");
        Ok(match self.tokens.pop() {
            Some(Token::Word("(")) => (self.nested(|it| it.junction("OR"))?, self.expect(")")?).0,
            Some(Token::Word("+")) => self.nested(Self::operand)?.of(Type::Number)?,
            Some(Token::Word("-")) => match self.tokens.pop_if(|it| matches!(it, Token::Integer(_))) {
                Some(Token::Integer(value)) => integer(-value)?,
                _ => Expression::Negative(self.nested(Self::operand)?.of(Type::Number)?.into()),
            },
            Some(Token::Word("NULL")) => Expression::Null,
            Some(Token::Word(word @ ("TRUE" | "FALSE"))) => Expression::Bool(word == "TRUE"),
            Some(Token::Integer(value)) => integer(value)?,
            Some(Token::Decimal(value)) => Expression::Decimal(value),
            Some(Token::Text(text)) => Expression::Text(text),
            Some(Token::Name(name)) => Expression::Name(name),
            Some(Token::Word(_)) | None => return Err(missing),
        })
    }
}
