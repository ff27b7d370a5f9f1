// Package control holds the operations: one function for each request, whether a user
// makes it through any API, or a task, or an alarm. An operation validates the request,
// decides by the rules of package autoscaling, and writes facts into a transaction.
//
// Package control never reaches outside: it has no clock, random source, goroutine, I/O
// or logger. Time and ids come from the transaction; what is known of the outside comes
// from assess.Platform, from memory.
//
// An operation has one of three outcomes:
//
//   - a result: what was requested is committed;
//   - an *autoscaling.Error: nothing is written (invalid, not found, etag);
//   - a recorded refusal: an Activity with status REJECTED and a nil error. It is
//     committed, and RefusalError turns it into the caller's error.
package control
