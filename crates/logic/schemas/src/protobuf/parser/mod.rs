//! Parses the text of a `.proto` file. No name is resolved here.

mod messages;
mod options;
mod tokens;

use super::tree::{File, Import, Method, Service, Side};
use super::{Checked, features};
use tokens::Tokens;

pub(super) fn parse(text: &str) -> Checked<File> {
    let (mut tokens, mut file) = (Tokens::new(text), File::default());
    if tokens.eat("syntax") {
        file.syntax = version(&mut tokens, "syntax", ["proto3", "proto2"])?;
    } else if tokens.eat("edition") {
        version(&mut tokens, "edition", ["2023", "2024"])?;
        tokens.is_edition = true;
    }
    loop {
        tokens.skip_visibility();
        match tokens.next {
            "" => break,
            ";" => _ = tokens.take(),
            "package" if file.package.is_empty() => file.package = package(&mut tokens)?,
            "import" => file.imports.extend(import(&mut tokens)?),
            "service" => file.services.push(service(&mut tokens)?),
            "option" | "message" | "enum" | "extend" => tokens.statement(&mut file.body, 0)?,
            _ => return Err(tokens.expected("message, enum, import, option, extend or service")),
        }
    }
    file.has_features = tokens.has_features && file.syntax.is_empty();
    Ok(if tokens.is_edition { features::marked(file) } else { file })
}

fn version(tokens: &mut Tokens<'_>, keyword: &str, [first, second]: [&str; 2]) -> Checked<String> {
    tokens.require("=")?;
    let start = *tokens;
    let version = tokens.string()?;
    tokens.require(";")?;
    if version != first && version != second {
        return Err(start.error(&format!("the {keyword} must be {first:?} or {second:?}")));
    }
    Ok(version)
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

/// `None` for an import of only options, which a descriptor does not list among its imports either.
fn import(tokens: &mut Tokens<'_>) -> Checked<Option<(Import, String)>> {
    tokens.take();
    let has_types = !(tokens.is_edition && tokens.eat("option"));
    let kind =
        [("public", Import::Public), ("weak", Import::Weak)].into_iter().find(|(word, _)| tokens.eat(word));
    let name = tokens.string()?;
    tokens.require(";")?;
    Ok(has_types.then_some((kind.map_or(Import::Plain, |(_, kind)| kind), name)))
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
