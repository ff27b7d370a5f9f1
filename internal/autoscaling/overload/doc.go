// Package overload holds the decisions of a balancer whose targets are full: how many requests a target gets at a time,
// and which waiting request goes next. The built-in balancer and the simulator both use it. It reads no clock and opens
// no connection.
package overload
