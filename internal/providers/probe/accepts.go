package probe

import (
	"context"
	"errors"
	"net"
	"os"
	"time"
)

// proxyDelay is how long a proxy may take to find that nothing listens behind it.
const proxyDelay = 100 * time.Millisecond

// Accepts returns nil if a program at address accepts a connection. One that is closed immediately and without data
// does not count: Docker's userland proxy does that for a port on which the container does not listen.
func Accepts(ctx context.Context, address string, timeout time.Duration) error {
	return within(ctx, address, timeout, func(ctx context.Context) error {
		var dialer net.Dialer
		conn, err := dialer.DialContext(ctx, "tcp", address)
		if err != nil {
			return err
		}
		defer conn.Close()
		if err := conn.SetReadDeadline(time.Now().Add(proxyDelay)); err != nil {
			return err
		}
		if _, err := conn.Read(make([]byte, maxBodyBytes)); !errors.Is(err, os.ErrDeadlineExceeded) {
			return err
		}
		return nil
	})
}
