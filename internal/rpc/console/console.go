// Package console serves the web console. Its sources are in console/, and `make console` builds them into dist. The
// console is a client of the REST API, so the files need no credentials and this package knows nothing of the state.
package console

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"io/fs"
	"net/http"
	"path"
	"strings"
	"sync"
	"time"
)

// Path is where the console is served.
const Path = "/ui/"

const policy = "default-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"

//go:embed dist
var dist embed.FS

// types does not depend on the host's table of media types, which may be missing or wrong.
var types = map[string]string{
	".html": "text/html; charset=utf-8", ".js": "text/javascript; charset=utf-8", ".css": "text/css; charset=utf-8",
	".txt": "text/plain; charset=utf-8", ".svg": "image/svg+xml", ".woff2": "font/woff2",
}

// file is a file of the bundle.
type file struct {
	plain, gzipped []byte // gzipped is nil if that is no smaller
	etag           string
}

// handler has the files by name. Each is read and compressed when it is first requested.
type handler map[string]func() file

// Handler returns the handler of everything below Path.
func Handler() http.Handler {
	h := handler{}
	entries, _ := fs.ReadDir(dist, "dist") // it is embedded
	for _, entry := range entries {
		h[entry.Name()] = sync.OnceValue(func() file { return load(entry.Name()) })
	}
	return h
}

func load(name string) file {
	plain, _ := dist.ReadFile("dist/" + name) // it is embedded
	sum := sha256.Sum256(plain)
	f := file{plain: plain, etag: hex.EncodeToString(sum[:12])}
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, _ = w.Write(plain) // a Buffer accepts everything
	_ = w.Close()
	if packed.Len() < len(plain) {
		f.gzipped = packed.Bytes()
	}
	return f
}

func (h handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	name := strings.TrimPrefix(r.URL.Path, Path)
	if path.Ext(name) == "" { // a page, which the script shows
		name = "index.html"
	}
	get, ok := h[name]
	if !ok {
		http.NotFound(w, r)
		return
	}
	f, header := get(), w.Header()
	content, etag := f.plain, f.etag
	if f.gzipped != nil && acceptsGzip(r) {
		content, etag = f.gzipped, etag+"-gzip"
		header.Set("Content-Encoding", "gzip")
	}
	header.Set("Content-Type", types[path.Ext(name)])
	header.Set("Content-Security-Policy", policy)
	header.Set("Cache-Control", "no-cache") // names have no hashes
	header.Set("Vary", "Accept-Encoding")
	header.Set("ETag", `"`+etag+`"`)
	http.ServeContent(w, r, name, time.Time{}, bytes.NewReader(content))
}

func acceptsGzip(r *http.Request) bool {
	for coding := range strings.SplitSeq(r.Header.Get("Accept-Encoding"), ",") {
		name, weight, weighted := strings.Cut(strings.ReplaceAll(coding, " ", ""), ";q=")
		if name == "gzip" {
			return !weighted || strings.Trim(weight, "0.") != ""
		}
	}
	return false
}
