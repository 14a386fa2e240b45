//! Parses the text of a `.proto` file. No name is resolved here.

mod messages;
mod options;
mod tokens;

use super::Checked;
use super::tree::{File, Import, Method, Service, Side};
use tokens::Tokens;

pub(super) const NO_EDITIONS: &str =
    "Protobuf editions are not supported: use the syntax \"proto3\" or \"proto2\"";

pub(super) fn parse(text: &str) -> Checked<File> {
    let (mut tokens, mut file) = (Tokens::new(text), File::default());
    if tokens.eat("syntax") {
        file.syntax = syntax(&mut tokens)?;
    }
    loop {
        match tokens.next {
            "" => return Ok(file),
            ";" => _ = tokens.take(),
            "edition" => return Err(tokens.error(NO_EDITIONS)),
            "package" if file.package.is_empty() => file.package = package(&mut tokens)?,
            "import" => file.imports.push(import(&mut tokens)?),
            "service" => file.services.push(service(&mut tokens)?),
            "option" | "message" | "enum" | "extend" => tokens.statement(&mut file.body, 0)?,
            _ => return Err(tokens.expected("message, enum, import, option, extend or service")),
        }
    }
}

fn syntax(tokens: &mut Tokens<'_>) -> Checked<String> {
    tokens.require("=")?;
    let (start, syntax) = (*tokens, tokens.string()?);
    tokens.require(";")?;
    match syntax.as_str() {
        "proto2" | "proto3" => Ok(syntax),
        _ => Err(start.error("the syntax must be \"proto3\" or \"proto2\"")),
    }
}

fn package(tokens: &mut Tokens<'_>) -> Checked<String> {
    tokens.take();
    let mut parts = vec![tokens.name()?];
    while tokens.eat(".") {
        tokens.below(parts.len())?;
        parts.push(tokens.name()?);
    }
    tokens.require(";")?;
    Ok(parts.join("."))
}

fn import(tokens: &mut Tokens<'_>) -> Checked<(Import, String)> {
    tokens.take();
    let kind =
        [("public", Import::Public), ("weak", Import::Weak)].into_iter().find(|(word, _)| tokens.eat(word));
    let name = tokens.string()?;
    tokens.require(";")?;
    Ok((kind.map_or(Import::Plain, |(_, kind)| kind), name))
}

fn service(tokens: &mut Tokens<'_>) -> Checked<Service> {
    tokens.take();
    let mut service = Service { name: tokens.name()?, ..Service::default() };
    tokens.require("{")?;
    while tokens.has_statement()? {
        if tokens.next == "option" {
            service.options.push(tokens.option_statement(0)?);
        } else {
            service.methods.push(method(tokens)?);
        }
    }
    Ok(service)
}

fn method(tokens: &mut Tokens<'_>) -> Checked<Method> {
    tokens.require("rpc")?;
    let (name, request) = (tokens.name()?, side(tokens)?);
    tokens.require("returns")?;
    let mut method = Method { name, sides: [request, side(tokens)?], options: Vec::new() };
    if tokens.eat("{") {
        while tokens.has_statement()? {
            method.options.push(tokens.option_statement(0)?);
        }
    } else {
        tokens.require(";")?;
    }
    Ok(method)
}

fn side(tokens: &mut Tokens<'_>) -> Checked<Side> {
    tokens.require("(")?;
    let side = Side { is_stream: tokens.eat("stream"), type_name: tokens.dotted_name()? };
    tokens.require(")")?;
    Ok(side)
}
