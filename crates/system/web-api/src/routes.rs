//! Finds the handler for a method and a path.

use hyper::Method;

use crate::parameters::{Parameters, decode_segment};
use crate::refusal::Refusal;

/// The routes of an application. `T` tells the application what to do, as a function or a value of an enum.
pub struct Routes<T> {
    paths: Paths,
    targets: Vec<T>,
}

impl<T> Routes<T> {
    /// Takes patterns such as `/subjects/{subject}/versions`. A last parameter `{*rest}` takes several segments.
    ///
    /// # Panics
    /// If a pattern is malformed, or two routes conflict.
    pub fn new(routes: impl IntoIterator<Item = (Method, &'static str, T)>) -> Self {
        let (mut paths, mut targets) = (Paths::default(), Vec::new());
        for (method, pattern, target) in routes {
            paths.add(method, pattern, targets.len());
            targets.push(target);
        }
        Self { paths, targets }
    }

    /// The route of a request, and the decoded parameters in its path. HEAD finds the route for GET, and a final slash is ignored.
    ///
    /// # Errors
    /// If no route has this path, or this method for the path; if a parameter is not UTF-8.
    pub fn find(&self, method: &Method, path: &str) -> Result<(&T, Parameters), Refusal> {
        self.paths.find(method, path).map(|(target, parameters)| (&self.targets[target], parameters))
    }
}

/// The part of [`Routes`] that is compiled once for all applications.
#[derive(Default)]
struct Paths {
    /// Gives indexes into `patterns`.
    router: matchit::Router<usize>,
    /// Each pattern, with its methods and the indexes of their targets.
    patterns: Vec<(&'static str, Vec<(Method, usize)>)>,
}

impl Paths {
    fn add(&mut self, method: Method, pattern: &'static str, target: usize) {
        if let Some((_, methods)) = self.patterns.iter_mut().find(|(known, _)| *known == pattern) {
            assert!(methods.iter().all(|(known, _)| *known != method), "{method} {pattern} has one route");
            return methods.push((method, target));
        }
        self.router.insert(pattern, self.patterns.len()).expect("patterns are valid, and do not conflict");
        self.patterns.push((pattern, vec![(method, target)]));
    }

    fn find(&self, method: &Method, path: &str) -> Result<(usize, Parameters), Refusal> {
        let path = path.strip_suffix('/').filter(|path| !path.is_empty()).unwrap_or(path);
        let found =
            self.router.at(path).ok().filter(|found| found.params.iter().all(|(_, value)| !value.is_empty()));
        let found = found.ok_or(Refusal::NotFound)?;
        let (_, methods) = &self.patterns[*found.value];
        let route = |method: &Method| methods.iter().find(|(known, _)| known == method);
        let Some((_, target)) =
            route(method).or_else(|| route(&Method::GET).filter(|_| method == Method::HEAD))
        else {
            let mut allowed: Vec<_> = methods.iter().map(|(method, _)| method.as_str()).collect();
            if route(&Method::GET).is_some() && route(&Method::HEAD).is_none() {
                allowed.push("HEAD");
            }
            return Err(Refusal::MethodNotAllowed(allowed.join(", ")));
        };
        let parameters =
            found.params.iter().map(|(name, value)| Ok((name.to_owned(), decode_segment(value)?)));
        Ok((*target, Parameters(parameters.collect::<Result<_, Refusal>>()?)))
    }
}
