package builtin

import (
	"errors"
	"fmt"
	"net/url"
	"strings"
)

// ForwardedHeaders says what targets get of a trusted proxy's forwarding headers.
type ForwardedHeaders string

// The values of forwarded-headers.
const (
	KeepHeaders    ForwardedHeaders = "keep"
	ReplaceHeaders ForwardedHeaders = "replace"
)

// validateProxies checks the keys about proxies in front of the pool.
func (c PoolConfig) validateProxies() (errs []error) {
	_, err := parseTrustedProxies(c.TrustedProxies)
	switch {
	case err != nil:
		errs = append(errs, fmt.Errorf("trusted-proxies: %w", err))
	case c.ProxyProtocol && len(c.TrustedProxies) == 0:
		errs = append(errs, errors.New("proxy-protocol: it needs trusted-proxies, the addresses that send the header"))
	case c.TrustedProxies != nil && c.Mode == ModeTCP && !c.ProxyProtocol:
		errs = append(errs, errors.New("trusted-proxies: mode tcp has no headers; "+
			"remove the key, or use proxy-protocol or mode http"))
	}
	switch value := c.ForwardedHeaders; {
	case value == "":
	case value != KeepHeaders && value != ReplaceHeaders:
		errs = append(errs, fmt.Errorf("forwarded-headers: %q must be keep or replace", value))
	case c.Mode == ModeTCP:
		errs = append(errs, errors.New("forwarded-headers: mode tcp has no headers; remove the key or use mode http"))
	case value == KeepHeaders && c.ProxyProtocol:
		errs = append(errs, errors.New("forwarded-headers: with proxy-protocol the headers are a client's own, "+
			"and cannot be kept; remove the key"))
	}
	return errs
}

// validateReadiness checks the keys that tell a balancer in front which nodes serve.
func (c PoolConfig) validateReadiness() (errs []error) {
	isPlainPath := strings.HasPrefix(c.ReadyPath, "/") && (&url.URL{Path: c.ReadyPath}).EscapedPath() == c.ReadyPath
	switch {
	case c.ReadyPath == "":
	case c.Mode == ModeTCP:
		errs = append(errs, errors.New("ready-path: mode tcp has no paths; remove the key, and probe /readyz on http-addr"))
	case !isPlainPath:
		errs = append(errs, fmt.Errorf("ready-path: %q must be a path without a query, spaces or escapes, "+
			"such as /_as/ready", c.ReadyPath))
	case c.ReadyPath == "/":
		errs = append(errs, errors.New(`ready-path: "/" would hide the first page of every site; use one such as /_as/ready`))
	}
	if c.StopDelay < 0 || c.StopDelay > maxStopDelay {
		errs = append(errs, fmt.Errorf("stop-delay: %s must be from 0s to %s", c.StopDelay, maxStopDelay))
	}
	return errs
}
