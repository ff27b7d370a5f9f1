package builtin

import (
	"bufio"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/net/http/httpguts"
)

// forwardedHeader returns the request's headers as they came, but for those of this hop. The server has validated them.
func forwardedHeader(r *http.Request, forwarding forwarding) http.Header {
	header := r.Header.Clone()
	delete(header, "Host") // HTTP/2 may have it beside the authority
	removeHopByHop(header)
	removeOwnCookies(header)
	forwarding.forward(header, r)
	if httpguts.HeaderValuesContainsToken(r.Header["Te"], "trailers") {
		header["Te"] = []string{"trailers"}
	}
	if asksForUpgrade(r) {
		header["Connection"], header["Upgrade"] = []string{"Upgrade"}, r.Header["Upgrade"]
	}
	// The framing follows from what the server has parsed, so that no header of the client can change it.
	if r.ContentLength < 0 {
		header["Transfer-Encoding"] = []string{"chunked"}
		announceTrailers(header, r.Trailer)
	} else if r.ContentLength > 0 || r.Header["Content-Length"] != nil {
		header["Content-Length"] = []string{strconv.FormatInt(r.ContentLength, 10)}
	}
	return header
}

// writeHead writes the request's line and the headers. A request of HTTP/1.0 may lack a host, and then gets the target's.
func writeHead(out *bufio.Writer, r *http.Request, header http.Header, target string) error {
	host := r.Host
	if host == "" && !r.ProtoAtLeast(1, 1) {
		host = target
	}
	for _, s := range [...]string{r.Method, " ", r.RequestURI, " HTTP/1.1\r\nHost: ", host, "\r\n"} {
		_, _ = out.WriteString(s) // out keeps its first error for Flush
	}
	_ = header.Write(out)
	_, _ = out.WriteString("\r\n")
	return out.Flush()
}

// fitsHTTP1 reports whether a target would read the request's line as it is meant. The server checks that only for HTTP/1.
func fitsHTTP1(r *http.Request) bool {
	return r.ProtoMajor != 2 || r.Method == http.MethodConnect ||
		httpguts.ValidHeaderFieldName(r.Method) && httpguts.ValidHostHeader(r.Host) && !strings.ContainsAny(r.RequestURI, " \t") &&
			(strings.HasPrefix(r.RequestURI, "/") || r.RequestURI == "*")
}

func asksForUpgrade(r *http.Request) bool {
	return r.Header["Upgrade"] != nil && r.ProtoAtLeast(1, 1) && httpguts.HeaderValuesContainsToken(r.Header["Connection"], "upgrade")
}

// expectsContinue reports whether the client waits for status 100. The server refuses all other expectations.
func expectsContinue(r *http.Request) bool {
	return r.Header.Get("Expect") != "" && r.ProtoAtLeast(1, 1)
}

// hopByHop are the headers that concern one connection, besides those that Connection names.
var hopByHop = [...]string{
	"Connection", "Keep-Alive", "Proxy-Authenticate", "Proxy-Authorization", "Proxy-Connection", "Te", "Transfer-Encoding", "Upgrade",
}

func removeHopByHop(header http.Header) {
	for _, value := range header["Connection"] {
		for name := range strings.SplitSeq(value, ",") {
			header.Del(strings.TrimSpace(name))
		}
	}
	for _, name := range hopByHop {
		delete(header, name)
	}
}

// announceTrailers restores the header that net/http has parsed into the keys of trailers.
func announceTrailers(header, trailers http.Header) {
	if len(trailers) > 0 {
		header["Trailer"] = []string{strings.Join(slices.Sorted(maps.Keys(trailers)), ", ")}
	}
}
