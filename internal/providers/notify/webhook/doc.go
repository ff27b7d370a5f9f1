// Package webhook delivers notices over HTTP as CloudEvents 1.0 events in structured JSON, signed by the rules of
// Standard Webhooks, or as text for people. It also sends heartbeats.
//
// It trusts no receiver. It follows no redirect, uses no proxy of the environment, reads little of a response and shows
// none of it, and ends each attempt at its time-out. It never logs or returns a secret, nor a URL, which may contain
// one.
package webhook
