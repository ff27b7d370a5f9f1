// Package assess answers questions about groups and instances from the state: what a group launches, how much capacity
// stands, which timeouts and hooks apply, and what an Obstacle is. Decisions and explanations ask the same functions,
// so they cannot disagree.
//
// It only reads, and so do its topics, which build on each other in this order: versions, storage, admission, replace.
// None takes a transaction; package lifecycle has what writes. What is known of the outside comes from Platform.
package assess
