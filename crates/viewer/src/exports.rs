//! The WebAssembly exports. The HTML report writes a request to the address that [`input`] returns, calls [`run`], and reads
//! the response at the address that [`output`] returns.
#![allow(
    unsafe_code,
    unreachable_pub,
    reason = "the page calls these functions by their fixed names, which the compiler cannot see"
)]

use std::cell::RefCell;

thread_local! {
    static REQUEST: RefCell<Vec<u8>> = const { RefCell::new(Vec::new()) };
    static RESPONSE: RefCell<String> = const { RefCell::new(String::new()) };
}

/// Allocates memory for a request of `length` bytes, and returns its address.
#[unsafe(no_mangle)]
pub extern "C" fn input(length: usize) -> *const u8 {
    REQUEST.with_borrow_mut(|input| {
        *input = vec![0; length];
        input.as_ptr()
    })
}

/// Handles the request, and returns the length of the response in bytes.
#[unsafe(no_mangle)]
pub extern "C" fn run() -> usize {
    let request = REQUEST.take();
    let response = crate::handle_request(&String::from_utf8_lossy(&request));
    let length = response.len();
    RESPONSE.set(response);
    length
}

/// The address of the response.
#[unsafe(no_mangle)]
pub extern "C" fn output() -> *const u8 {
    RESPONSE.with_borrow(|output| output.as_ptr())
}
