package docker

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/resticttest"
	"github.com/asctl/as/internal/sys/bubble"
)

func TestOnlyAnOutageOfAKnownRepositoryIsAwaited(t *testing.T) {
	const save, timeout = "Save(<data/1f>)", 5 * time.Minute
	for _, c := range []struct {
		request, cause, words string
		hasResponded          bool
		want                  time.Duration
	}{
		{firstRequest, "dial tcp: connection refused", unreachable, false, 2 * time.Second},
		{firstRequest, "dial tcp: connection refused", unreachable, true, timeout},
		{firstRequest, "503 Service Unavailable", "busy", false, timeout},
		{save, "Please reduce your request rate.", "busy", true, timeout},
		{save, "We encountered an internal error", "may be full", true, timeout},
		{save, "Access Denied", "credentials", true, 0},
		{"Load(<data/1f>, 503, 0)", "file is too short", "damaged", true, 4 * time.Second},
	} {
		bubble.Test(t, func(t *testing.T) {
			r := new(Provider).repository(providers.RepositorySettings{Location: "s3:x", OutageTimeout: timeout}, fence(1), testHost)
			r.hasResponded.Store(c.hasResponded)
			var err error
			var took time.Duration
			start := time.Now()
			m := newResticMessages(r, nil, func(cause error) { err = cause })
			for ; err == nil && took < time.Hour; time.Sleep(time.Second) {
				m.read(c.request + " returned error, retrying after 1s: " + c.cause)
				took = time.Since(start)
			}
			contracttest.WantError(t, err, providers.Failed, c.words)
			if took != c.want {
				t.Errorf("%+v: ends after %s", c, took)
			}
		})
	}
}

func (r *backupRig) reader() *repository {
	return r.p.repository(r.settings, providers.Fence{Cluster: fence(1).Cluster}, testHost)
}

func (r *backupRig) useProxy() *resticttest.Proxy {
	proxy := orPanic(r.s3.NewProxy())
	r.Cleanup(proxy.Close)
	r.settings.Location = proxy.Location
	return proxy
}

func awaitsBusyBucket(r *backupRig) {
	r.settings.OutageTimeout = 5 * time.Minute
	r.inVolume("data", "echo rows >file")
	proxy := r.useProxy()
	proxy.Refuse(func(*http.Request) int { return http.StatusServiceUnavailable })
	saved := make(chan error, 1)
	go func() { saved <- r.saveError(providers.SaveRequest{Volume: "data"}) }()
	for range 2 {
		r.failsInTime(func() error { return r.saveError(providers.SaveRequest{Volume: "data", Cold: true}) }, providers.Failed, "busy")
	}
	proxy.Refuse(func(request *http.Request) int {
		if request.Method == http.MethodDelete && strings.Contains(request.URL.Path, "/snapshots/") {
			return http.StatusForbidden
		}
		return 0
	})
	succeed(r.T, <-saved)
	ids := []string{r.wantSnapshots(1)[0].ID}
	r.failsInTime(func() error { return r.repository().Forget(r.Context(), ids) }, providers.Failed, "emove")
}

func cachesSafely(r *backupRig) {
	proxy := r.useProxy()
	cache := r.repository().cacheVolume()
	r.inVolume("data", "echo rows >file")
	parent := r.save(providers.SaveRequest{Volume: "data"}).ID
	r.wantSnapshots(1)
	r.inVolume(cache, `for file in */snapshots/*/*; do echo torn >$file; done; touch -d '8 days ago' old`)
	r.wantSnapshots(1)
	r.inVolume(cache, "test ! -e old")
	for _, v := range orPanic(r.p.ListVolumes(r.Context(), testHost, providers.VolumeQuery{})) {
		if v.Name == cache {
			r.Error("the cache is listed as a volume")
		}
	}

	r.damage("snapshots/*")
	r.save(providers.SaveRequest{Volume: "data", Parent: parent})
	id := r.saveText("state")
	proxy.Refuse(func(request *http.Request) int {
		if request.Method == http.MethodGet && strings.Contains(request.URL.Path, "/index/") {
			r.Errorf("%s is read again", request.URL.Path)
		}
		return 0
	})
	r.saveText("later")
	r.settings.Location = r.s3.Location()
	r.damage("index/*")
	r.fails(r.repository().Read(r.Context(), id, io.Discard), providers.Failed, "damaged")
	r.fails(r.saveError(providers.SaveRequest{Volume: "data"}), providers.Failed, "damaged")
	r.fails(r.repository().Maintain(r.Context()), providers.Failed, "damaged")

	r.inVolume(cache, fmt.Sprintf("fallocate -l %dKiB large", maxCacheKiB))
	succeed(r.T, r.listError())
	if left := r.inVolume(cache, "find . -type f"); left != "" {
		r.Errorf("a cache that is too large keeps %s", left)
	}
}
