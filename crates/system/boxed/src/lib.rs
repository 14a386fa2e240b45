//! The attribute `#[boxed]`, which keeps the code of an `async fn` in its own crate. Other crates use it as `io::boxed`.
//!
//! Rust compiles the body of an `async fn` in each crate that awaits or spawns it, with that crate's level of optimisation. A function with
//! this attribute is compiled once, where it is written. Each call costs one allocation.

use proc_macro2::{Span, TokenStream};
use quote::{format_ident, quote};
use syn::visit_mut::{self, VisitMut};
use syn::{
    FnArg, Ident, ItemFn, Lifetime, ParenthesizedGenericArguments, ReceiverKind, ReturnType, Type, TypeFnPtr,
    TypeReference, Visibility, parse_quote,
};

/// Turns `async fn f(&self, name: &str) -> T` into `fn f<'a>(&'a self, name: &'a str) -> BoxFuture<'a, T>`.
///
/// The function behaves as before: nothing runs until the future is polled, and the future owns all arguments. The documentation shows
/// the function as it is written. The future must be `Send`, and the function must have no generic parameters.
///
/// With `#[boxed(Sync)]` the future is also `Sync`. A released library needs this form wherever the compiler accepts the bound.
#[proc_macro_attribute]
pub fn boxed(bound: proc_macro::TokenStream, item: proc_macro::TokenStream) -> proc_macro::TokenStream {
    let expanded = syn::parse(item).and_then(|written| expand(written, syn::parse(bound)?));
    expanded.unwrap_or_else(syn::Error::into_compile_error).into()
}

fn expand(written: ItemFn, bound: Option<Ident>) -> syn::Result<TokenStream> {
    if written.sig.asyncness.is_none() || !written.sig.generics.params.is_empty() {
        let reason = "#[boxed] needs an async fn without generic parameters";
        return Err(syn::Error::new_spanned(&written.sig, reason));
    }
    let boxed = with_boxed_future(written.clone(), bound);
    Ok(match written.vis {
        Visibility::Public(_) => quote!(#[cfg(doc)] #written #[cfg(not(doc))] #boxed),
        _ => quote!(#boxed),
    })
}

fn with_boxed_future(mut function: ItemFn, bound: Option<Ident>) -> ItemFn {
    let signature = &mut function.sig;
    let written_result: Type = match &signature.output {
        ReturnType::Default => parse_quote!(()),
        ReturnType::Type(_, result) => (**result).clone(),
    };

    let mut borrows = Borrows::default();
    signature.inputs.iter_mut().for_each(|argument| borrows.visit_fn_arg_mut(argument));
    let mut result = written_result.clone();
    borrows.visit_type_mut(&mut result);
    let lifetime = borrows.lifetime.unwrap_or_else(|| parse_quote!('static));
    if lifetime.ident != "static" {
        signature.generics = parse_quote!(<#lifetime>);
    }
    signature.asyncness = None;
    let bound = bound.iter();
    signature.output = parse_quote! {
        -> ::core::pin::Pin<Box<dyn ::core::future::Future<Output = #result> + Send #(+ #bound)* + #lifetime>>
    };

    let bindings: Vec<_> = signature.inputs.iter_mut().enumerate().map(move_into_future).collect();
    let body = &function.block.stmts;
    function.block = parse_quote!({
        Box::pin(async move {
            // Gives `return` and `?` in the body their type.
            if let Some(never) = None::<#written_result> {
                return never;
            }
            #(#bindings)*
            #(#body)*
        })
    });
    function.attrs.push(parse_quote!(#[inline(never)]));
    function
}

/// The statement that makes the future own an argument, even if the body uses only a part of the argument, or nothing.
fn move_into_future((index, argument): (usize, &mut FnArg)) -> TokenStream {
    match argument {
        FnArg::Receiver(receiver) => {
            let this = receiver.self_token;
            quote!(let _ = &#this;)
        }
        FnArg::Typed(typed) => {
            let name = format_ident!("argument_{index}", span = Span::mixed_site());
            let pattern = std::mem::replace(&mut typed.pat, parse_quote!(#name));
            quote!(let _ = &#name; let #pattern = #name;)
        }
    }
}

/// Gives all elided lifetimes of a signature one name.
#[derive(Default)]
struct Borrows {
    /// `None` as long as nothing is borrowed.
    lifetime: Option<Lifetime>,
}

impl Borrows {
    fn named(&mut self) -> Lifetime {
        self.lifetime.get_or_insert_with(|| parse_quote!('boxed)).clone()
    }
}

impl VisitMut for Borrows {
    fn visit_receiver_kind_mut(&mut self, receiver: &mut ReceiverKind) {
        match receiver {
            ReceiverKind::Reference(_, lifetime, _) => *lifetime = Some(self.named()),
            other => visit_mut::visit_receiver_kind_mut(self, other),
        }
    }

    fn visit_type_reference_mut(&mut self, reference: &mut TypeReference) {
        reference.lifetime.get_or_insert_with(|| self.named());
        visit_mut::visit_type_reference_mut(self, reference);
    }

    fn visit_lifetime_mut(&mut self, lifetime: &mut Lifetime) {
        if lifetime.ident == "_" {
            *lifetime = self.named();
        }
    }

    // In `Fn(&T)` and `fn(&T)`, an elided lifetime belongs to that function.
    fn visit_parenthesized_generic_arguments_mut(&mut self, _: &mut ParenthesizedGenericArguments) {}

    fn visit_type_fn_ptr_mut(&mut self, _: &mut TypeFnPtr) {}
}

#[cfg(test)]
mod tests {
    use quote::ToTokens;

    use super::*;

    fn check(written: ItemFn, expected: TokenStream) {
        let plain = |tokens: TokenStream| tokens.to_string().replace(' ', "");
        let signature = plain(with_boxed_future(written, None).sig.to_token_stream());
        let signature = signature.replace("::core::pin::", "").replace("::core::future::", "");
        assert_eq!(signature, plain(expected));
    }

    #[test]
    fn all_borrows_get_one_lifetime() {
        check(
            parse_quote!(
                async fn f(&self, key: Key<'_>, test: &dyn Fn(&u8)) -> &str {}
            ),
            quote!(fn f<'boxed>(&'boxed self, argument_1: Key<'boxed>, argument_2: &'boxed dyn Fn(&u8))
                -> Pin<Box<dyn Future<Output = &'boxed str> + Send + 'boxed>>),
        );
    }

    #[test]
    fn a_future_that_borrows_nothing_can_be_spawned() {
        check(
            parse_quote!(
                async fn f(name: &'static str) {}
            ),
            quote!(fn f(argument_0: &'static str) -> Pin<Box<dyn Future<Output = ()> + Send + 'static>>),
        );
    }

    #[test]
    fn generic_and_synchronous_functions_are_refused() {
        assert!(
            expand(
                parse_quote!(
                    async fn f<T>(value: T) {}
                ),
                None
            )
            .is_err()
        );
        assert!(
            expand(
                parse_quote!(
                    fn f() {}
                ),
                None
            )
            .is_err()
        );
    }
}
