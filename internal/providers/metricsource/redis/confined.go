package redis

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/url"
	"strings"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/metricsource/service"
)

// maxAnnounced bounds the sum of the lengths that the replies of one connection announce, and so also their nesting.
const maxAnnounced = 1 << 18

// CheckQuery checks the syntax of a query.
func CheckQuery(query string) error { return new(source).CheckQuery(query) }

// OpenConfined returns a source that connects only through dial, and does not trust its server. The URL must have no
// parameters. A password that is not empty replaces that of the URL.
func OpenConfined(u *url.URL, password string, dial service.Dial) (providers.MetricSource, error) {
	options, err := optionsOf(u.String())
	if err != nil {
		return nil, errors.New("the URL is not redis[s]://HOST[:PORT][/DATABASE]") // err may quote the password
	}
	options.Password = cmp.Or(password, options.Password)
	dial = withTLS(dial, options.TLSConfig)
	options.Dialer = func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := dial(ctx, network, address)
		if err != nil {
			return nil, err
		}
		return &lengthGuard{Conn: conn}, nil
	}
	return &source{options: *options}, nil
}

// lengthGuard fails before the library sees a header such as "$99999999999", for which it would allocate that much.
// It looks for headers everywhere, so it need not agree with the library on where one starts.
type lengthGuard struct {
	net.Conn
	isInHeader bool
	length     int // of the current header, so far
	announced  int
}

func (g *lengthGuard) Read(p []byte) (int, error) {
	n, err := g.Conn.Read(p)
	for _, b := range p[:n] {
		switch {
		case strings.IndexByte("$*%~>=!|", b) >= 0:
			g.isInHeader = true
			g.length = 0
		case !g.isInHeader, b == '+':
		case b >= '0' && b <= '9':
			g.length = min(10*g.length+int(b-'0'), maxAnnounced)
		case b == '\r':
			g.announced += g.length + 1
			g.isInHeader = false
		default:
			g.isInHeader = false
		}
	}
	if g.announced > maxAnnounced {
		return 0, errors.New("the reply is too large")
	}
	return n, err
}
