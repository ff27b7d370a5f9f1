// Package upkeep decides what the service does by itself: it launches what is
// missing and removes what is surplus, replaces unhealthy and old instances, keeps
// zones even, and forgets old records.
//
// Each decision has two functions: one named Due, over a Reader, reports whether
// there is something to write and when to look again; the other writes it and
// checks again, so that a decision on an old view does no harm. The package is
// pure; it never asks for anything outside.
package upkeep
