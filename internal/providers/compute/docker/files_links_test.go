package docker

import (
	"archive/tar"
	"bytes"
	"context"
	"io"
	"net"
	"net/http"
	"slices"
	"testing"

	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/test/tier"
)

// archiveRecorder notes the names in the archives that an engine gets.
type archiveRecorder struct {
	http.Transport
	names []string
}

func (a *archiveRecorder) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Method == http.MethodPut {
		body := orPanic(io.ReadAll(r.Body))
		r.Body = io.NopCloser(bytes.NewReader(body))
		archive := tar.NewReader(bytes.NewReader(body))
		for h, err := archive.Next(); err == nil; h, err = archive.Next() {
			a.names = append(a.names, h.Name)
		}
	}
	return a.Transport.RoundTrip(r)
}

func TestFilesAreWrittenAtPathsWithoutLinks(t *testing.T) {
	tier.Real(t)
	d := sharedDaemon(t)
	link := func(name, target string) file {
		return file{Header: tar.Header{Typeflag: tar.TypeSymlink, Name: name, Linkname: target}}
	}
	archive := fileArchive(ownFile("run/lock/x", ""),
		link("var/run", "/run"), link("var/lock", "../run/lock"), link("state", "/var/run"))
	source := client.ImageImportSource{Source: bytes.NewReader(archive), SourceName: "-"}
	response := orPanic(d.Client.ImageImport(t.Context(), source, "links", client.ImageImportOptions{}))
	defer response.Close()
	orPanic(io.Copy(io.Discard, response))

	spec := specOf(testInstance)
	spec.Image = "links"
	for _, name := range []string{"/var/run/a", "/var/run/new/b", "/var/lock/c", "/state/lock/d", "/var/e"} {
		spec.Files = append(spec.Files, autoscaling.File{Path: name, Content: "x"})
	}
	e := newProvider(t, d).engine(testHost)
	succeed(t, e.create(t.Context(), fence(1), spec))
	c := orPanic(e.inspect(t.Context(), containerName(testInstance)))
	recorder := &archiveRecorder{}
	recorder.DialContext = func(ctx context.Context, _, _ string) (net.Conn, error) { return d.Client.Dialer()(ctx) }
	defer recorder.CloseIdleConnections()
	e.latest.Store(orPanic(client.New(client.WithHost(d.Endpoint()), client.WithHTTPClient(&http.Client{Transport: recorder}))))
	succeed(t, e.giveSpecFiles(t.Context(), c, spec))
	if want := []string{"run/a", "run/new/b", "run/lock/c", "run/lock/d", "var/e"}; !slices.Equal(recorder.names, want) {
		t.Errorf("the archive has %q, want %q", recorder.names, want)
	}
}
