// Package plan determines what is to be done for a group: Look reads it once and
// returns the decisions to write, the effects at the providers and the time of the next
// look. They depend only on the state and the time, so that every leader gets the same
// results and a second look changes nothing.
//
// Rules evaluates a group's continuous rules. It alone remembers something between calls: recent
// recommendations, and what has been learned since the last slot was written.
//
// The package never acts: it uses no clock, no random source, no goroutine and no
// I/O. Packages control, lifecycle and upkeep write the decisions. Package scheduler
// carries out the effects and makes no choices of its own.
package plan
