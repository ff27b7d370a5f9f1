package builtin

import (
	"fmt"
	"net/http"
	"strings"

	"github.com/asctl/as/internal/sys/requestlog"
)

const (
	headerRequestID    = "X-Request-Id"
	headerRequestStart = "X-Request-Start"
)

// setRequestHeaders gives the request its id and the time of its arrival, if the target's group asks for them. Each try
// has the same id. The time has the form that monitoring agents know from nginx.
func (x *exchange) setRequestHeaders(header http.Header) {
	if !x.target.settings.Load().requestHeaders {
		return
	}
	for name := range header {
		asRead := http.CanonicalHeaderKey(strings.ReplaceAll(name, "_", "-")) // see removeForwarding
		if asRead == headerRequestID || asRead == headerRequestStart {
			delete(header, name)
		}
	}
	if x.id.IsZero() {
		x.id = requestlog.NewID()
	}
	millis := x.begin.UnixMilli()
	header[headerRequestID] = []string{x.id.String()}
	header[headerRequestStart] = []string{fmt.Sprintf("t=%d.%03d", millis/1000, millis%1000)}
}
