package builtin

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"

	"github.com/asctl/as/internal/providers"
)

const shortSend = time.Second

// download responds without end, or at /quiet with two events that are far apart.
func download(w http.ResponseWriter, r *http.Request) {
	var out io.Writer = w
	control := http.NewResponseController(w)
	if r.Header.Get("Upgrade") != "" {
		conn, _, _ := control.Hijack()
		defer conn.Close()
		io.WriteString(conn, "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n")
		out = conn
	}
	if r.URL.Path == "/quiet" {
		if io.WriteString(out, "first "); out == w {
			control.Flush()
		}
		time.Sleep(2 * shortSend)
		io.WriteString(out, "second")
		return
	}
	for chunk := make([]byte, 64<<10); ; {
		if _, err := out.Write(chunk); err != nil {
			return
		}
	}
}

func anyTLS(t *testing.T) *TLS {
	return &TLS{Certificates: []CertificateFiles{certificateFiles(t, "web", "web")}}
}

func dialTLS(t *testing.T, s *Server, protocol string) net.Conn {
	return tls.Client(sendText(t, s, ""), &tls.Config{InsecureSkipVerify: true, NextProtos: []string{protocol}})
}

// openStreams sends requests of HTTP/2 with the given window for each response, and reads nothing.
func openStreams(t *testing.T, s *Server, window uint32, count int) net.Conn {
	conn := dialTLS(t, s, "h2")
	io.WriteString(conn, http2.ClientPreface)
	framer := http2.NewFramer(conn, nil)
	framer.WriteSettings(http2.Setting{ID: http2.SettingInitialWindowSize, Val: window})
	framer.WriteWindowUpdate(0, 1<<30)
	var block bytes.Buffer
	encoder := hpack.NewEncoder(&block)
	for name, value := range map[string]string{":method": "GET", ":scheme": "https", ":path": "/", ":authority": "web"} {
		encoder.WriteField(hpack.HeaderField{Name: name, Value: value})
	}
	for n := range count {
		framer.WriteHeaders(http2.HeadersFrameParam{StreamID: uint32(2*n + 1), BlockFragment: block.Bytes(), EndHeaders: true, EndStream: true})
	}
	return conn
}

func TestOnlyClientsThatStopReadingAreCutOff(t *testing.T) {
	t.Parallel()
	type way struct {
		name         string
		server       *Server
		slow         io.Reader
		quiet, stuck io.Reader
	}
	var ways []way
	for _, name := range []string{"http", "tcp", "http upgrade", "https", "https upgrade", "https h2", "https h2 large window"} {
		config, scheme := PoolConfig{SendTimeout: shortSend}, "http://"
		if name == "tcp" {
			config.Mode = ModeTCP
		} else if strings.HasPrefix(name, "https") {
			config.TLS, scheme = anyTLS(t), "https://"
		}
		s := serve(t, config)
		s.SetTargets(web, 1, []providers.Target{startBackend(t, "i-1", http.HandlerFunc(download)).target()})
		client := httpsClient(t, "web", strings.Contains(name, "h2"))
		transport := client.Transport.(*http.Transport)
		transport.DisableKeepAlives = name == "tcp"
		transport.HTTP2 = &http.HTTP2Config{MaxReceiveBufferPerStream: 64 << 10}
		get := func(path string) io.Reader {
			if path == "/" && strings.HasSuffix(name, "window") {
				return openStreams(t, s, 1<<30, 1)
			}
			request, _ := http.NewRequest(http.MethodGet, scheme+s.Addr(web)+path, nil)
			if strings.HasSuffix(name, "upgrade") {
				request.Header = http.Header{"Connection": {"Upgrade"}, "Upgrade": {"websocket"}}
			}
			response, err := client.Do(request)
			if err != nil {
				t.Fatal(name, err)
			}
			t.Cleanup(func() { response.Body.Close() })
			return response.Body
		}
		w := way{name: name, server: s, quiet: get("/quiet"), stuck: get("/"), slow: get("/")}
		ways = append(ways, w)
		go func() { // too slowly for the kernel to wake a blocked writer within the timeout
			for chunk := make([]byte, 16<<10); ; time.Sleep(shortSend / 60) {
				if _, err := io.ReadFull(w.slow, chunk); err != nil {
					return
				}
			}
		}()
	}
	for _, w := range ways {
		if text, err := io.ReadAll(w.quiet); string(text) != "first second" {
			t.Errorf("%s: the quiet stream has %q: %v", w.name, text, err)
		}
		w.quiet.(io.Closer).Close()
		soon(t, w.name+" has only its slow reader", func() bool { return open(w.server, "i-1") == 1 })
		if _, err := io.CopyN(io.Discard, w.stuck, 64<<20); err == nil || errors.Is(err, io.EOF) {
			t.Errorf("%s: the stuck client sees no cut: %v", w.name, err)
		}
	}
}

func TestAStreamWithoutAWindowIsCutOffWhateverItsSize(t *testing.T) {
	for _, size := range []int{1, smallBody, smallBody + 1, copyBuffer + 1} {
		s := serve(t, PoolConfig{TLS: anyTLS(t), SendTimeout: minSendTimeout})
		s.SetTargets(web, 1, []providers.Target{startBackend(t, "i-1", http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Length", strconv.Itoa(size))
			w.Write(make([]byte, size))
		})).target()})
		conn := openStreams(t, s, uint32(size-1), 1)
		conn.SetDeadline(time.Now().Add(20 * time.Second))
		for framer := http2.NewFramer(nil, conn); ; {
			frame, err := framer.ReadFrame()
			if timeout, ok := errors.AsType[net.Error](err); ok && timeout.Timeout() {
				t.Fatalf("a response of %d bytes stays open", size)
			}
			if err != nil || frame.Header().Type == http2.FrameRSTStream {
				break
			}
		}
		conn.Close()
	}
}

func TestHeldUploadsDelayNoOtherOfTheirConnection(t *testing.T) {
	s := serve(t, PoolConfig{TLS: anyTLS(t)})
	asleep := sleeper
	asleep.Ports = groupNamed("g", "asleep").Ports
	s.SetGroups(web, []Group{asleep, groupNamed("shop", "shop")})
	s.SetTargets(web, 1, []providers.Target{inGroup("shop", startBackend(t, "i-1", named("i-1")).target())})
	client, body := httpsClient(t, "web", true), make([]byte, 3<<20)
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	post := func(host string) error {
		request, _ := http.NewRequestWithContext(ctx, http.MethodPost, "https://"+s.Addr(web), bytes.NewReader(body))
		request.Host = host
		response, err := client.Do(request)
		if err != nil {
			return err
		}
		defer response.Body.Close()
		_, err = io.CopyN(io.Discard, response.Body, int64(len(body)))
		return err
	}
	for _, held := range []int32{0, 20} { // the first round opens the connection
		for range held {
			go post("asleep")
		}
		awaitHeld(t, s, held)
		if err := post("shop"); err != nil {
			t.Fatalf("beside %d held uploads: %v", held, err)
		}
	}
}

func numbered(format string, count int) string {
	var text strings.Builder
	for n := range count {
		fmt.Fprintf(&text, format, n)
	}
	return text.String()
}

func TestTooManyFieldsAreRefused(t *testing.T) {
	s := serve(t, PoolConfig{})
	s.SetTargets(web, 1, []providers.Target{appTarget(t, "shop")})
	for fields, status := range map[string]int{
		numbered("h%x:\r\n", maxFields):                                             http.StatusOK,
		"Cookie: " + strings.Repeat("x", 60_000) + "\r\n":                           http.StatusOK,
		numbered("h%x:\r\n", maxFields+1):                                           http.StatusRequestHeaderFieldsTooLarge,
		numbered("h%x:\r\n", 5000) + "unfinished:":                                  http.StatusRequestHeaderFieldsTooLarge,
		strings.Repeat("h:\r\n", maxFields+1):                                       http.StatusRequestHeaderFieldsTooLarge,
		"Transfer-Encoding: chunked\r\nTrailer: " + numbered("t%x,", 9000) + "\r\n": http.StatusRequestHeaderFieldsTooLarge,
	} {
		conn := sendText(t, s, "POST / HTTP/1.1\r\nHost: web\r\n"+fields+"\r\n")
		conn.SetDeadline(time.Now().Add(20 * time.Second))
		wantResponse(t, conn, status, "")
	}
}

func TestLinesOfBodiesAndEarlierRequestsAreNoFields(t *testing.T) {
	for _, mode := range []Mode{ModeHTTP, ModeTCP} {
		s := serve(t, PoolConfig{Mode: mode})
		s.SetTargets(web, 1, []providers.Target{startBackend(t, "i-1", named("i-1")).target()})
		conn, body := sendText(t, s, ""), strings.Repeat("\n", 20_000)
		for range 3 {
			io.WriteString(conn, strings.Replace(postOf(body), "Host", numbered("h%x:\r\n", 900)+"Host", 1))
			wantResponse(t, conn, http.StatusOK, body)
		}
		conn.Close()
	}
}

func TestAClientIsNotToldATargetsAddress(t *testing.T) {
	s := serve(t, PoolConfig{})
	s.SetTargets(web, 1, []providers.Target{{Instance: "i-1", Address: freshHost(), Port: targetPort}})
	wantFor(t, s, "web", http.StatusServiceUnavailable, "pool web: no target accepts requests: connection refused\n")
}
