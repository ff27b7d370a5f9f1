package builtin

import (
	"bufio"
	"errors"
	"fmt"
	"maps"
	"math"
	"net/http"
	"os"
	"strings"
	"time"
)

// continueTimeout is how long a client that expects status 100 waits for a target that ignores the expectation.
const continueTimeout = time.Second

// readHead starts the upload, passes informational responses on, and returns the head of the final one.
func (x *exchange) readHead() (*http.Response, error) {
	x.conn.budget = maxHeaderBytes
	var continueAt time.Time // zero: the client does not wait for status 100
	if x.upload != nil && expectsContinue(x.request) {
		continueAt = time.Now().Add(continueTimeout)
	} else if x.upload != nil {
		x.upload.start()
	}
	continued := false
	var leftAt time.Time // when the client was found to have left
	for {                // ends with the budget
		if leftAt.IsZero() && x.clientLeft() {
			leftAt = time.Now()
		} else if !leftAt.IsZero() && time.Since(leftAt) > lingerTimeout {
			return nil, os.ErrDeadlineExceeded // the server does not report that informational responses reach nobody
		}
		response := &http.Response{StatusCode: http.StatusContinue}
		if continueAt.IsZero() || continued || !x.conn.silentUntil(continueAt) {
			var err error
			if response, err = http.ReadResponse(x.conn.in, x.request); err != nil {
				return nil, err
			}
		}
		switch status := response.StatusCode; {
		case status < http.StatusContinue, status == http.StatusSwitchingProtocols && !asksForUpgrade(x.request):
			return nil, fmt.Errorf("unexpected status %d", status)
		case status >= http.StatusOK, status == http.StatusSwitchingProtocols:
			x.conn.budget = math.MaxInt64
			return response, nil
		case status != http.StatusContinue:
			x.inform(response)
		case !continued:
			continued = true
			if x.inform(response); x.upload != nil {
				x.upload.start() // only now: the first read would make the server send a status 100 of its own
			}
		}
	}
}

// inform passes an informational response on, to clients whose version has them.
func (x *exchange) inform(response *http.Response) {
	if !x.request.ProtoAtLeast(1, 1) {
		return
	}
	removeHopByHop(response.Header)
	maps.Copy(x.w.Header(), response.Header)
	x.w.WriteHeader(response.StatusCode)
	clear(x.w.Header())
}

// relay passes the final response on. After an error the client has only a part of it.
func (x *exchange) relay(response *http.Response) error {
	if response.StatusCode == http.StatusSwitchingProtocols {
		x.measure()
		x.markStream(response)
		x.record(response.StatusCode, "")
		return x.tunnel(response)
	}
	if response.StatusCode >= http.StatusInternalServerError && !x.clientLeft() {
		x.countError()
	} else if x.clientLeft() {
		x.countUnanswered()
	}
	x.writeHeader(response)
	if isStream(response) {
		x.measure()
		x.markStream(response)
	}
	if isEventStream(response) {
		x.record(response.StatusCode, "") // or each one would count as slow
	}
	if x.upload != nil && response.StatusCode < http.StatusMultipleChoices {
		x.upload.start() // a client that expected status 100 may send its body now
	}
	if response.Body != http.NoBody && x.conn.in.Buffered() == 0 {
		_ = x.client.Flush() // the body may be long in coming; an error recurs with it
	}
	if err := copyFlushing(x.w, response.Body, x.client.Flush); err != nil {
		return err
	}
	header := x.w.Header()
	clear(header) // or a header would be repeated as the trailer of the same name
	for name, values := range response.Trailer {
		header[http.TrailerPrefix+name] = values
	}
	x.measure()
	x.record(response.StatusCode, "")
	reusable := !response.Close
	if x.upload != nil { // the target may read on after its response
		_ = x.client.Flush()
		reusable = x.upload.finish(lingerTimeout) && reusable
	}
	x.release(reusable)
	return nil
}

// writeHeader gives the server the response's status and headers in such a way that it adds and drops none.
func (x *exchange) writeHeader(response *http.Response) {
	header := x.w.Header()
	header["Content-Type"], header["Date"] = nil, nil
	removeHopByHop(response.Header)
	maps.Copy(header, response.Header)
	announceTrailers(header, response.Trailer)
	if response.ContentLength < 0 {
		header["Transfer-Encoding"] = []string{"chunked"} // or a short body would get a Content-Length
	}
	if response.StatusCode == http.StatusNoContent || response.StatusCode == http.StatusNotModified {
		if response.StatusCode == http.StatusNoContent && header.Get("Content-Length") != "0" {
			delete(header, "Content-Length") // some clients would wait for the body
		}
		if x.request.ProtoMajor == 1 { // its server drops these two only in their canonical spelling
			header["content-type"], header["content-length"] = header["Content-Type"], header["Content-Length"]
			delete(header, "Content-Type")
		}
	}
	x.closeIfNeeded()
	x.w.WriteHeader(response.StatusCode)
}

// closeIfNeeded makes the response the last one of the client's connection if the node stops, or if the rest of the
// request's body might be taken for the next request.
func (x *exchange) closeIfNeeded() {
	select {
	case <-x.stopping:
	default:
		if !x.bodyUnread() || x.request.ProtoMajor == 2 {
			return
		}
	}
	x.w.Header().Set("Connection", "close")
}

// isStream reports whether a response may last as long as its client likes.
func isStream(response *http.Response) bool {
	return response.ContentLength < 0 || isEventStream(response)
}

func isEventStream(response *http.Response) bool {
	return strings.HasPrefix(response.Header.Get("Content-Type"), "text/event-stream")
}

// tunnel connects the client with the target after an upgrade, until both directions have ended.
func (x *exchange) tunnel(response *http.Response) error {
	if x.upload != nil && !x.upload.finish(lingerTimeout) {
		return errors.New("the target switched protocols before it had the request's body")
	}
	x.unwatch()
	client, buffered, err := x.client.Hijack()
	if err != nil {
		return err
	}
	defer client.Close()
	fmt.Fprintf(buffered, "HTTP/1.1 %s\r\n", response.Status) // buffered keeps its first error for Flush
	_ = response.Header.Write(buffered)
	_, _ = buffered.WriteString("\r\n")
	// Either side may have sent data of the new protocol together with its head.
	if err := errors.Join(passBuffered(buffered.Writer, x.conn.in), passBuffered(x.conn.out, buffered.Reader)); err != nil {
		return err
	}
	join(x.request.Context(), client, x.conn.tcp)
	return nil
}

func passBuffered(to *bufio.Writer, from *bufio.Reader) error {
	data, _ := from.Peek(from.Buffered()) // cannot fail
	_, _ = to.Write(data)
	return to.Flush()
}
