package builtin

import (
	"crypto/tls"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
)

func TestTheCookiesAttributes(t *testing.T) {
	response := &http.Response{Header: http.Header{"Set-Cookie": {"session=1"}}}
	cookie{home: 7, number: 9}.setOn(response, &http.Request{TLS: &tls.ConnectionState{}}, cookieName("g", false), versionCookieLife)
	want := regexp.MustCompile(`^as-[0-9a-f]{16}=[0-9a-f]{28}; Path=/; Max-Age=600; HttpOnly; Secure; SameSite=Lax$`)
	got := response.Header["Set-Cookie"]
	if len(got) != 2 || got[0] != "session=1" || !want.MatchString(got[1]) {
		t.Errorf("got %q", got)
	}
}

func TestResponsesThatCachesShareGetNoCookie(t *testing.T) {
	t.Parallel()
	s := newSite(t, "", "v1", "v2")
	for cacheControl, want := range map[string]int{
		"no-cache": 1, "private,max-age=60": 1, "max-age=0": 1, "public,max-age=0": 1, "max-age=60,s-maxage=0": 1,
		"public": 0, "Max-Age=60": 0, "max-age=0,s-maxage=5": 0, "public,max-age=x": 0,
	} {
		if got := s.browser().open("/?cache=" + cacheControl).cookies; len(got) != want {
			t.Errorf("%s: got %v", cacheControl, got)
		}
	}
}

func TestACacheablePageGetsTheCookieIfNoCacheCanSeeIt(t *testing.T) {
	for proxyHeader, want := range map[string]int{"Accept": 1, "X-Forwarded-For": 0, "Via": 0} {
		request := &http.Request{TLS: &tls.ConnectionState{}, Header: http.Header{proxyHeader: {"x"}}}
		response := &http.Response{Header: http.Header{"Cache-Control": {"s-maxage=31536000"}}}
		cookie{}.setOn(response, request, "name", 0)
		if got := response.Cookies(); len(got) != want {
			t.Errorf("with %s: got %v", proxyHeader, got)
		}
	}
}

func TestAFormFromAnotherSiteDoesNotReplaceTheCookie(t *testing.T) {
	t.Parallel()
	url := "http://" + stickySite(t).nodes[0].Addr(web)
	for site, want := range map[string]int{"cross-site": 0, "same-origin": 1} {
		request, _ := http.NewRequestWithContext(t.Context(), http.MethodPost, url, nil)
		request.Header.Set("Sec-Fetch-Site", site)
		request.Close = true
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		_ = response.Body.Close()
		if got := response.Cookies(); len(got) != want {
			t.Errorf("%s: got %v", site, got)
		}
	}
}

func TestOutsideADeployOnlyTheOwnCookieIsRemoved(t *testing.T) {
	t.Parallel()
	off := newSite(t, autoscaling.AffinityNone, "v1", "v2")
	ended := newSite(t, "", "v1", "v2")
	ended.endRefresh()
	own := cookieName("shop", false) + "=x"
	for sent, want := range map[string][]string{
		own:                                 nil,
		own + "; a=1;b=2":                   {"a=1;b=2"},
		"a=1;  " + own + "; as-session=\"x": {"a=1; as-session=\"x"},
		"as-0123456789abcdeg=1;;  has-x=2":  {"as-0123456789abcdeg=1;;  has-x=2"},
	} {
		for _, s := range []*site{off, ended} {
			got := s.get("/", "Cookie", sent, "Accept", "text/html")
			if !slices.Equal(got.header["Got-Cookie"], want) || len(got.cookies) > 0 {
				t.Errorf("%s: got %+v", sent, got)
			}
		}
	}
	for _, s := range []*site{off, ended} {
		missing := 0
		for range 4 {
			if s.get("/app-v1.js").status == http.StatusNotFound {
				missing++
			}
		}
		if missing != 2 {
			t.Errorf("%d of 4 requests took the turn of the other version", missing)
		}
	}
}

func TestAForeignOrDamagedCookieIsIgnored(t *testing.T) {
	t.Parallel()
	for _, affinity := range []autoscaling.Affinity{"", autoscaling.AffinityInstance} {
		s := newSite(t, affinity, "v1", "v2")
		name := cookieName("shop", affinity != "")
		sound := s.browser().open("/").cookies[0].Value
		for _, sent := range []string{
			name, name + "=", name + "=" + sound[1:], name + "=" + strings.Repeat("z", len(sound)),
			name + "=" + strings.Repeat(sound, 1000), cookieName("other", affinity != "") + "=" + sound,
			name + "=" + strings.Repeat("0", len(sound)), name + "=0000000000000001" + sound[16:],
		} {
			seen := map[string]bool{}
			for range 4 {
				got := s.get("/api", "Cookie", sent)
				seen[got.body] = true
				if got.header["Got-Cookie"] != nil {
					t.Errorf("the target got %.60s", sent)
				}
			}
			if len(seen) != 2 {
				t.Errorf("%.60s: requests went to %v", sent, seen)
			}
		}
	}
}
