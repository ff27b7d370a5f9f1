package oidc

import "time"

// SetClock sets the clock by which keys expire. Call it before the first token.
func (v *Verifier) SetClock(now func() time.Time) {
	for _, i := range v.issuers {
		i.now = now
	}
}
