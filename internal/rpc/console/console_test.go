package console

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"flag"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "write the digest of the sources; make console does")

// TestTheBundleIsOfTheseSources finds a stale bundle without Node.
func TestTheBundleIsOfTheseSources(t *testing.T) {
	sources, sum := os.DirFS("../../../console"), sha256.New()
	for _, root := range []string{"index.html", "package-lock.json", "public", "src", "tsconfig.json", "vite.config.ts"} {
		err := fs.WalkDir(sources, root, func(name string, entry fs.DirEntry, err error) error {
			if name == "src/gen" { // only types, and not committed
				return fs.SkipDir
			}
			if err != nil || entry.IsDir() || strings.HasSuffix(name, ".test.ts") || strings.HasPrefix(entry.Name(), ".") {
				return err
			}
			text, err := fs.ReadFile(sources, name)
			fmt.Fprintf(sum, "%s %x\n", name, sha256.Sum256(bytes.ReplaceAll(text, []byte("\r\n"), []byte("\n"))))
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	const file = "sources.sha256"
	digest := fmt.Sprintf("%x\n", sum.Sum(nil))
	if *update {
		if err := os.WriteFile(file, []byte(digest), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if recorded, err := os.ReadFile(file); strings.TrimSpace(string(recorded)) != strings.TrimSpace(digest) {
		t.Errorf("console/ has changed since the bundle was built: run make console (%v)", err)
	}
}

func get(path string, header ...string) *httptest.ResponseRecorder {
	r, w := httptest.NewRequest(http.MethodGet, path, nil), httptest.NewRecorder()
	for n := 0; n < len(header); n += 2 {
		r.Header.Set(header[n], header[n+1])
	}
	Handler().ServeHTTP(w, r)
	return w
}

func TestPagesGetTheIndexAndMissingFilesDoNot(t *testing.T) {
	for _, path := range []string{"/ui/", "/ui/hosts", "/ui/default/groups/web/instances?instance=i-1"} {
		w := get(path)
		if w.Code != http.StatusOK || !strings.Contains(w.Body.String(), `src="/ui/console.js"`) ||
			w.Header().Get("Content-Security-Policy") != policy || w.Header().Get("Cache-Control") != "no-cache" {
			t.Errorf("%s: %d %v %s", path, w.Code, w.Header(), w.Body)
		}
	}
	for _, path := range []string{"/ui/missing.js", "/ui/hosts/console.js", "/ui/../console.go"} {
		if w := get(path); w.Code != http.StatusNotFound {
			t.Errorf("%s: %d", path, w.Code)
		}
	}
}

func TestFilesAreCompressedAndRevalidated(t *testing.T) {
	plain, packed := get("/ui/console.js", "Accept-Encoding", "br, gzip;q=0"), get("/ui/console.js", "Accept-Encoding", "br, gzip")
	unpacked, err := gzip.NewReader(packed.Body)
	if err != nil {
		t.Fatal(err)
	}
	if text, err := io.ReadAll(unpacked); err != nil || !bytes.Equal(text, plain.Body.Bytes()) {
		t.Errorf("the two forms differ: %v", err)
	}
	etag := packed.Header().Get("ETag")
	if w := get("/ui/console.js", "Accept-Encoding", "gzip", "If-None-Match", etag); w.Code != http.StatusNotModified {
		t.Errorf("with its ETag: %d", w.Code)
	}
	if w := get("/ui/console.js", "If-None-Match", etag); w.Code != http.StatusOK {
		t.Errorf("with the ETag of the other form: %d", w.Code)
	}
}

func TestEachFileHasAType(t *testing.T) {
	for name := range Handler().(handler) {
		if w := get(Path + name); w.Header().Get("Content-Type") == "" {
			t.Errorf("%s has none", name)
		}
	}
}
