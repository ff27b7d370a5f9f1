// Package intake bounds what callers can make a server hold before it knows what they want: the number of connections,
// in total and from one source, the bytes of incomplete requests, and the memory of decoded ones. It parses no
// protocol and decides nothing about requests.
package intake
