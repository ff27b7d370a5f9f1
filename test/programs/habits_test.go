package programs

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/net/websocket"
)

// chat opens a WebSocket, and exchanges a message in each of twenty seconds.
func chat(ctx context.Context, s *site, address string) (string, error) {
	conn, err := dial(ctx, address)
	if err != nil {
		return "", err
	}
	defer conn.Close()
	config, err := websocket.NewConfig("ws://"+s.name+"/", "http://"+s.name)
	if err != nil {
		return "", err
	}
	socket, err := websocket.NewClient(config, conn)
	if err != nil {
		return "", err
	}
	for i := range 20 {
		if err := websocket.Message.Send(socket, strconv.Itoa(i)); err != nil {
			return "", err
		}
		var echo string
		if err := websocket.Message.Receive(socket, &echo); err != nil {
			return "", err
		}
		if echo != strconv.Itoa(i) {
			return "", fmt.Errorf("the echo of %d is %q", i, echo)
		}
		time.Sleep(time.Second)
	}
	return "", socket.Close()
}

// listen reads a stream of ten events that are two seconds apart. None may be later than a visitor's patience allows.
func listen(ctx context.Context, s *site, address string) (string, error) {
	last := time.Now()
	response, err := s.send(ctx, address, "/events?takes=2s")
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	stream := bufio.NewReader(response.Body)
	for range 10 {
		if _, err := stream.ReadString('\n'); err != nil {
			return "", err
		}
		if time.Since(last) > 2*time.Second+patience {
			return "", fmt.Errorf("an event is over %s late", patience)
		}
		last = time.Now()
	}
	return "", nil
}

// upload sends 8 KiB in each of twenty seconds.
func upload(ctx context.Context, s *site, address string) (string, error) {
	const chunks, size = 20, 8 << 10
	conn, err := dial(ctx, address)
	if err != nil {
		return "", err
	}
	defer conn.Close()
	fmt.Fprintf(conn, "POST / HTTP/1.1\r\nHost: %s\r\nContent-Length: %d\r\n\r\n", s.name, chunks*size)
	for range chunks {
		time.Sleep(time.Second)
		if _, err := io.WriteString(conn, strings.Repeat("x", size)); err != nil {
			return "", err
		}
	}
	response, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		return "", err
	}
	return readResult(response, chunks*size)
}

var beacons atomic.Int64

// beacon sends a request and closes the connection without waiting for the response, as WordPress starts its cron. It
// is served when its query reaches the database.
func beacon(ctx context.Context, s *site, address string) (string, error) {
	conn, err := dial(ctx, address)
	if err != nil {
		return "", err
	}
	note := strconv.FormatInt(beacons.Add(1), 10)
	fmt.Fprintf(conn, "GET /?note=%s HTTP/1.1\r\nHost: %s\r\n\r\n", note, s.name)
	time.Sleep(50 * time.Millisecond)
	conn.Close()
	for ctx.Err() == nil {
		if _, arrived := s.database.notes.Load(note); arrived {
			return "", nil
		}
		time.Sleep(100 * time.Millisecond)
	}
	return "", ctx.Err()
}

// dial returns a connection with the context's deadline.
func dial(ctx context.Context, address string) (net.Conn, error) {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	deadline, _ := ctx.Deadline()
	return conn, conn.SetDeadline(deadline)
}
