package builtin

import (
	"net/http"
	"strings"
	"testing"
)

func TestEachWayToAllowASharedCacheWithholdsTheCookie(t *testing.T) {
	const past, future = "Thu, 19 Nov 1981 08:52:00 GMT", "Fri, 01 Jan 2100 00:00:00 GMT"
	for wantCookies, responses := range map[int][]string{
		0: {
			"Expires: " + future,
			"Cache-Control: must-revalidate | Expires: " + future,
			"Date: Thu, 19 Nov 1981 08:00:00 GMT | Expires: " + past,
			"CDN-Cache-Control: max-age=60",
			"CDN-Cache-Control: max-age=60 | Cache-Control: private, no-store",
			"CDN-Cache-Control: no-store | Cache-Control: max-age=60",
			"Cloudflare-CDN-Cache-Control: max-age=60 | CDN-Cache-Control: no-store",
			"Akamai-Cache-Control: max-age=60",
			"Surrogate-Control: max-age=60 | Cache-Control: max-age=0",
			"Surrogate-Control: max-age=60+600;edge",
			"X-Accel-Expires: 60 | Cache-Control: no-cache",
			"X-Accel-Expires: @4102444800",
			"Cache-Control: max-age=0, stale-while-revalidate=60",
		},
		1: {
			"Last-Modified: " + past,
			"Expires: " + past,
			"Expires: 0",
			"Date: " + future + " | Expires: " + future,
			"Cache-Control: private | Expires: " + future,
			"Cache-Control: no-cache | Expires: " + future,
			"Cache-Control: no-store | Expires: " + future,
			"Cache-Control: max-age=0 | Expires: " + future,
			"CDN-Cache-Control: private, max-age=60",
			"Surrogate-Control: no-store",
			`Surrogate-Control: content="ESI/1.0"`,
			"X-Accel-Expires: 0",
			"X-Accel-Expires: @1",
			"Cache-Control: private, stale-while-revalidate=60",
		},
	} {
		for _, fields := range responses {
			response := &http.Response{Header: http.Header{}}
			for field := range strings.SplitSeq(fields, " | ") {
				name, value, _ := strings.Cut(field, ": ")
				response.Header.Add(name, value)
			}
			cookie{}.setOn(response, &http.Request{}, "name", 0)
			if got := len(response.Cookies()); got != wantCookies {
				t.Errorf("%s: %d cookies, want %d", fields, got, wantCookies)
			}
		}
	}
}
