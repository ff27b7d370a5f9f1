package builtin

import (
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	cookiePrefix     = "as-"
	cookieNameLength = len(cookiePrefix) + 16
	cookieBytes      = 8 + 2 + 4
	// versionCookieLife is short, because nothing corrects the cookie once the deploy has ended.
	versionCookieLife = 10 * time.Minute
)

// cookie is what a client remembers of its affinity to one group. It needs no signature, since it can only name a lane
// of the route that the request is for.
type cookie struct {
	home   tag    // a version or an instance
	number uint16 // random; visitors with low numbers move to a new version first
	issued uint32 // Unix seconds
}

func newCookie() cookie {
	return cookie{number: uint16(rand.Uint32())}
}

// cookieName differs by the kind of affinity, since a group may have both on two ports of one host.
func cookieName(group string, byInstance bool) string {
	return fmt.Sprintf("%s%016x", cookiePrefix, uint64(tagOf(group, strconv.FormatBool(byInstance))))
}

// readCookie returns the first sound cookie with this name.
func readCookie(header http.Header, name string) (cookie, bool) {
	for _, line := range header["Cookie"] {
		for pair := range strings.SplitSeq(line, ";") {
			key, value, _ := strings.Cut(strings.TrimSpace(pair), "=")
			if key != name || len(value) != hex.EncodedLen(cookieBytes) {
				continue
			}
			data, err := hex.DecodeString(value)
			if err != nil {
				continue
			}
			return cookie{
				home:   tag(binary.BigEndian.Uint64(data)),
				number: binary.BigEndian.Uint16(data[8:]),
				issued: binary.BigEndian.Uint32(data[10:]),
			}, true
		}
	}
	return cookie{}, false
}

// setOn adds the cookie to a response, unless a shared cache would give it to other clients. Without a life, it lasts
// as long as the browser's session.
func (c cookie) setOn(response *http.Response, request *http.Request, name string, life time.Duration) {
	if isShared(response.Header) && mayPassACache(request) {
		return
	}
	set := http.Cookie{
		Name: name, Value: fmt.Sprintf("%016x%04x%08x", uint64(c.home), c.number, uint32(time.Now().Unix())),
		Path: "/", MaxAge: int(life.Seconds()), HttpOnly: true, SameSite: http.SameSiteLaxMode,
		Secure: request.TLS != nil,
	}
	response.Header.Add("Set-Cookie", set.String())
}

// mayPassACache is false if TLS reaches from the client to this node. Pages that are meant for a CDN, as those of
// Next.js are, then need not do without the cookie.
func mayPassACache(request *http.Request) bool {
	hasHeader := func(name string) bool { return request.Header[name] != nil }
	isProxied := slices.ContainsFunc([]string{"X-Forwarded-For", "Forwarded", "X-Real-Ip", "Via"}, hasHeader)
	return request.TLS == nil || isProxied
}

// removeOwnCookies removes the cookies of all groups from a copy of a request's header, and leaves the others as they
// are. Browsers send a host's cookies to each of its ports.
func removeOwnCookies(header http.Header) {
	mayHaveOne := func(line string) bool { return strings.Contains(line, cookiePrefix) }
	if !slices.ContainsFunc(header["Cookie"], mayHaveOne) {
		return
	}
	var lines []string
	for _, line := range header["Cookie"] {
		others := slices.DeleteFunc(strings.Split(line, ";"), isOwnCookie)
		if len(others) > 0 {
			lines = append(lines, strings.TrimLeft(strings.Join(others, ";"), " "))
		}
	}
	header["Cookie"] = lines
}

func isOwnCookie(pair string) bool {
	name, _, _ := strings.Cut(strings.TrimSpace(pair), "=")
	hash, hasPrefix := strings.CutPrefix(name, cookiePrefix)
	return hasPrefix && len(name) == cookieNameLength && strings.Trim(hash, "0123456789abcdef") == ""
}
