//! Who has called a verb: that decides which client it uses, and where its result goes.

use std::cell::RefCell;
use std::fmt::Display;

use client::Secret;
use client::admin::Admin;
use terminal::failure::Failure;
use terminal::log_output;
use terminal::output::Report;
use tokio::runtime::Handle;

use crate::arguments::AskArguments;

/// Who has called a verb.
pub enum Caller<'a> {
    /// A person or a script. The options name the cluster and the format, and the result is printed.
    Shell,
    /// Another part of the program, such as the console.
    Program(&'a Program<'a>),
}

/// A part of the program that calls a verb from a thread that may block. The options for cluster, output and log have no effect.
pub struct Program<'a> {
    admin: &'a Admin,
    runtime: &'a Handle,
    password: Option<Secret>,
    report: RefCell<Option<Report>>,
}

impl<'a> Program<'a> {
    /// The requests go through `admin`, whose tasks run in `runtime`. `password` takes the place of standard input.
    pub fn new(admin: &'a Admin, runtime: &'a Handle, password: Option<Secret>) -> Self {
        Self { admin, runtime, password, report: RefCell::default() }
    }

    /// What the verb would have printed. It may also have failed, for other items or afterwards.
    pub fn into_report(self) -> Option<Report> {
        self.report.into_inner()
    }

    pub(crate) fn password(&self) -> Result<Secret, Failure> {
        self.password.clone().ok_or_else(|| Failure::usage("password", "the password is empty"))
    }
}

impl Caller<'_> {
    /// Sends requests to the cluster.
    pub(crate) fn ask<T>(
        &self,
        arguments: &AskArguments,
        question: impl AsyncFnOnce(&Admin) -> Result<T, Failure>,
    ) -> Result<T, Failure> {
        match self {
            Self::Shell => arguments.ask(question),
            Self::Program(program) => crate::connect::block_in(program.runtime, question(program.admin)),
        }
    }

    /// Passes the result on.
    pub(crate) fn show(&self, arguments: &AskArguments, report: Report) -> Result<(), Failure> {
        match self {
            Self::Shell => return report.print(&arguments.output.output),
            Self::Program(program) => *program.report.borrow_mut() = Some(report),
        }
        Ok(())
    }

    /// Tells a person in a shell what to type next.
    pub(crate) fn advise(&self, advice: impl Display) {
        if let Self::Shell = self {
            log_output::print(advice);
        }
    }
}
