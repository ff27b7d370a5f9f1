package dialects

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/test/tier"
)

// huaweiName is a name and a tag that JSON, queries and paths have to escape.
const huaweiName = `a <b> & "c" 'd'`

// The clients share a cluster, and each kills its leader once.
func TestClientsOfHuaweiAndOpenTelekomCloud(t *testing.T) {
	tier.Soak(t, "dialects")
	shared := start(t)
	for _, part := range []struct {
		name string
		run  func(*world)
	}{
		{"huaweicloud-sdk-go-v3", walkWithHuaweiSDK}, {"gophertelekomcloud", walkWithOTCSDK}, {"credentials", rejectHuaweiCredentials},
	} {
		t.Run(part.name, func(t *testing.T) {
			w := *shared
			w.T = t
			part.run(&w)
		})
	}
}

// huaweiOK returns the result of a call that must succeed.
func huaweiOK[T any](result T, err error) func(*world) T {
	return func(w *world) T {
		w.Helper()
		w.must(err)
		return result
	}
}

// wantHuaweiError checks that an SDK's error has the status and the cloud's code.
func (w *world) wantHuaweiError(err error, status int, code string) {
	w.Helper()
	gotStatus, text := huaweiSDKError(err)
	if gotStatus == 0 {
		gotStatus, text = otcSDKError(err)
	}
	if gotStatus != status || !strings.Contains(text, code) {
		w.Errorf("got %d %s (%v), want %d %s", gotStatus, text, err, status, code)
	}
}

// awaitHuaweiStates waits until a list of states, in the order of the alphabet, is the wanted one.
func (w *world) awaitHuaweiStates(list func() ([]string, error), want ...string) {
	w.Helper()
	w.eventually(fmt.Sprintf("the states are %q", want), func() error {
		states, err := list()
		if slices.Sort(states); err == nil && !slices.Equal(states, want) {
			err = fmt.Errorf("they are %q", states)
		}
		return err
	})
}

// changedBody is a transport that changes a request after it was signed.
type changedBody struct{ http.RoundTripper }

func (c changedBody) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Body != nil {
		body, _ := io.ReadAll(r.Body)
		r = r.Clone(r.Context())
		r.Body = io.NopCloser(bytes.NewReader(bytes.ReplaceAll(body, []byte("pause"), []byte("PAUSE"))))
	}
	return c.RoundTripper.RoundTrip(r)
}

// rejectHuaweiCredentials pauses a group with both clients, in ways that must fail.
func rejectHuaweiCredentials(w *world) {
	w.asctl("group", "create", "guarded", "--max", "1")
	w.asctl("namespace", "create", "other")
	revoked, foreign, viewer := w.newKey("editor@default"), w.newKey("editor@other"), w.newKey("viewer@default")
	w.asctl("access-key", "revoke", revoked.ID)
	for _, pause := range []func(*world, accessKey, http.RoundTripper, time.Duration) error{pauseWithHuaweiSDK, pauseWithOTCSDK} {
		plain := w.transport()
		w.wantHuaweiError(pause(w, accessKey{w.key.ID, "wrong"}, plain, 0), 401, "AS.0006")
		w.wantHuaweiError(pause(w, w.key, plain, 20*time.Minute), 401, "15 minutes")
		w.wantHuaweiError(pause(w, w.key, changedBody{plain}, 0), 401, "does not match")
		w.wantHuaweiError(pause(w, revoked, plain, 0), 401, "AS.0006")
		w.wantHuaweiError(pause(w, foreign, plain, 0), 404, "AS.2007")
		w.wantHuaweiError(pause(w, viewer, plain, 0), 403, "AS.0011")
		var g struct{ State string }
		if w.must(w.get("groups/guarded", &g)); g.State != "ACTIVE" {
			w.Errorf("after rejected requests the group is %s", g.State)
		}
		w.must(pause(w, w.key, plain, 10*time.Minute))
		w.asctl("group", "resume", "guarded")
	}
}
