//! Tests of whole servers, over sockets of the loopback interface.

mod clients;
mod fixture;
mod half_close;
mod limits;
mod pages;
mod requests;
mod streams;
