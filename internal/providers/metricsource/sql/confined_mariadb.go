package sql

import (
	"context"
	"database/sql/driver"
	"errors"
	"io"
	"net"
	"strings"

	"github.com/go-sql-driver/mysql"

	"github.com/asctl/as/internal/providers/metricsource/service"
)

func confinedMariaDB(dsn string, dial service.Dial, isTrusted bool) (driver.Connector, error) {
	unreadable := errors.New("must be USER[:PASSWORD]@tcp(HOST[:PORT])/[DATABASE], with valid parameters")
	slash := strings.LastIndexByte(dsn, '/') // as the driver divides it
	hasAddress := slash > 0 && dsn[slash-1] == ')' && !strings.HasSuffix(dsn[:slash], "()")
	if !hasAddress {
		return nil, unreadable
	}
	allowed := []string{"charset", "collation", "parseTime", "readTimeout", "timeout", "writeTimeout"}
	if isTrusted {
		allowed = append(allowed, "tls") // it would hide the packets from the guard
	} else {
		dial = withPacketGuard(dial)
	}
	_, parameters, _ := strings.Cut(dsn[slash:], "?")
	if err := checkParameters(parameters, allowed); err != nil {
		return nil, err
	}
	config, err := mysql.ParseDSN(dsn)
	if err != nil {
		return nil, unreadable
	}
	config.DialFunc = dial
	config.Logger = &mysql.NopLogger{}
	return mysql.NewConnector(config)
}

func withPacketGuard(dial service.Dial) service.Dial {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := dial(ctx, network, address)
		if err != nil {
			return nil, err
		}
		return &packetGuard{Conn: conn}, nil
	}
}

// packetGuard fails before the driver sees a packet that announces millions of columns, which it would allocate.
type packetGuard struct {
	net.Conn
	checked []byte // the rest of the current packet
}

func (g *packetGuard) Read(p []byte) (int, error) {
	if len(g.checked) == 0 {
		if err := g.readPacket(); err != nil {
			return 0, err
		}
	}
	n := copy(p, g.checked)
	g.checked = g.checked[n:]
	return n, nil
}

func (g *packetGuard) readPacket() error {
	var header [4]byte // three bytes of length, the lowest first, and a sequence number
	if _, err := io.ReadFull(g.Conn, header[:]); err != nil {
		return err
	}
	if header[2] != 0 {
		return errors.New("the reply has a packet of 64 KiB or more")
	}
	body := make([]byte, int(header[0])|int(header[1])<<8)
	if _, err := io.ReadFull(g.Conn, body); err != nil {
		return err
	}
	if startsWithLargeCount(body) {
		return errors.New("the reply is too large")
	}
	g.checked = append(header[:], body...)
	return nil
}

// startsWithLargeCount reports whether a packet starts with a number of three bytes (0xfd) or eight (0xfe). The request
// for another login method also starts with 0xfe. As a number, its text is beyond any slice, and allocates nothing.
func startsWithLargeCount(body []byte) bool {
	hasThreeBytes := len(body) > 0 && body[0] == 0xfd
	hasEightBytes := len(body) > 8 && body[0] == 0xfe && body[8] == 0
	return hasThreeBytes || hasEightBytes
}
