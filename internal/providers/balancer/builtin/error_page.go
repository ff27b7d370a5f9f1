package builtin

import (
	"fmt"
	"html"
	"net/http"
	"strings"
)

// errorPage is what a visitor sees while a site is down. The reason is for its operator.
const errorPage = `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>%[1]d %[2]s</title>
<h1>This site is not available right now</h1>
<p>Please try again in a few moments.</p>
<!-- %[3]s -->
</html>
`

// writeError responds with a failure of the pool: as a page if a browser asks and the fault is not the request's, and
// else with the reason as one line of text.
func (f *httpFront) writeError(w http.ResponseWriter, r *http.Request, status int, text string) {
	reason := fmt.Sprintf("pool %s: %s", f.pool.name, text)
	if status < http.StatusInternalServerError || !strings.HasPrefix(r.Header.Get("Accept"), "text/html") {
		http.Error(w, reason, status)
		return
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.Header().Set("Cache-Control", "no-store")
	w.WriteHeader(status)
	fmt.Fprintf(w, errorPage, status, http.StatusText(status), html.EscapeString(reason))
}
