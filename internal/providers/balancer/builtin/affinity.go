package builtin

import (
	"net/http"
	"time"
)

// clientAffinity is what a route with affinities knows of a request. It is zero on other routes.
type clientAffinity struct {
	purpose
	cookie             cookie // the client's, or a new one
	home               tag    // the lane that was chosen for the request
	isCookieCurrent    bool   // the client's cookie names that lane, and lasts a while yet
	isFromOtherVersion bool   // a second try has found its asset
	// isUncounted is set for a static file of a page without a cookie. The old version gets nearly all of these, and so
	// would look faster and sounder than the new one.
	isUncounted bool
}

// readAffinity reads the request's cookie, and returns the targets that may serve it.
func (x *exchange) readAffinity() preference {
	r := x.route
	if r == nil {
		return preference{}
	}
	a := r.affinities.Load()
	if a == nil {
		return preference{}
	}
	g := &x.affinity
	g.purpose = purposeOf(x.request)
	if a.findInstance(g, x.request.Header) {
		return preference{home: g.home, stickiness: stickyFirm}
	}
	isOfBrowser := g.isNavigation || g.isOfPage
	k := a.only
	if k == nil && isOfBrowser { // groups that share a host name keep their weights
		k = a.members[r.live.Load().from(a.cursor.Add(1), nil)].group
		g.home = otherGroups
	}
	if k != nil && !k.byInstance {
		k.findVersion(g, x.request.Header, r)
	}
	return preference{home: g.home}
}

// findInstance reports whether a cookie names an instance of the route.
func (a *affinities) findInstance(g *clientAffinity, header http.Header) bool {
	for _, k := range a.groups {
		if !k.byInstance {
			continue
		}
		c, _ := readCookie(header, k.cookie)
		targets := a.lanes[c.home].targets
		if len(targets) > 0 && a.members[targets[0]].instance == c.home {
			g.cookie = c
			g.home = c.home
			return true
		}
	}
	return false
}

func (k *groupAffinity) findVersion(g *clientAffinity, header http.Header, r *route) {
	var hasCookie bool
	g.cookie, hasCookie = readCookie(header, k.cookie)
	if !hasCookie {
		g.cookie = newCookie()
	}
	own := k.versionOf(g.cookie)
	chosen := k.choose(g, own, r)
	if chosen == nil {
		g.home = 0
		return
	}
	g.home = chosen.tag
	age := time.Since(time.Unix(int64(g.cookie.issued), 0))
	g.isCookieCurrent = chosen == own && age < versionCookieLife/2
}

// setAffinityCookie gives the client the cookie that brings it back to the target or to its version. No static file has one: a
// cache in front would remove the client's own cookie from the request, and would not store the response.
func (x *exchange) setAffinityCookie(response *http.Response) {
	own := x.route.affinities.Load().membershipOf(x.target)
	if own.group == nil {
		return
	}
	g := &x.affinity
	isPartOfPage := g.isNavigation || g.isAsset
	isServed := response.StatusCode < http.StatusBadRequest
	needsAssets := isPartOfPage && isServed
	if needsAssets || own.group.byInstance {
		x.target.neededAt.Store(time.Now().UnixNano())
	}
	switch {
	case g.isStatic, g.isFromOtherVersion, g.hidesCookie:
	case own.group.byInstance:
		if g.cookie.home != own.instance {
			cookie{home: own.instance}.setOn(response, x.request, own.group.cookie, 0)
		}
	case own.version == nil:
	case g.isNavigation, own.version.tag == g.home && !g.isCookieCurrent: // a version that only stands in keeps no visitor
		g.cookie.home = own.version.tag
		g.cookie.setOn(response, x.request, own.group.cookie, versionCookieLife)
	}
}
