package builtin

import (
	"net/http"
	"time"
)

// secondTryTimeout is how long a second try waits in the queue, and then for a response. The other version may hang,
// or still be starting, and the client could have had its response.
const secondTryTimeout = 5 * time.Second

// findAsset asks the group's other versions for an asset that the first response lacks. No cookie says which version a
// second tab or a cache needs. It returns the response that the client gets, whose attempt is then the current one.
func (x *exchange) findAsset(first *http.Response) *http.Response {
	if !x.affinity.misses(first) {
		return first
	}
	own := x.route.affinities.Load().membershipOf(x.target)
	var versions []*version
	if own.group != nil {
		versions = own.group.versions
	}
	for _, v := range versions {
		if v == own.version || x.clientLeft() {
			continue
		}
		found := x.askVersion(v)
		if found != nil {
			x.affinity.isFromOtherVersion = true
			return found
		}
	}
	x.attempt.countMissing(first)
	return first
}

// askVersion returns nil, and keeps the current attempt, unless the version has the asset.
func (x *exchange) askVersion(v *version) *http.Response {
	first := x.leg
	x.leg = leg{}
	response, err := x.send(preference{home: v.tag, stickiness: stickyOnly})
	if err != nil || !isDelivered(response) || x.affinity.misses(response) {
		x.release(false)
		x.leg = first
		return nil
	}
	second := x.leg
	x.leg = first
	x.release(false)
	x.leg = second
	return response
}

// awaitHead is readHead, but gives a second try up in time.
func (x *exchange) awaitHead(pref preference) (*http.Response, error) {
	if pref.stickiness == stickyOnly {
		conn := x.conn.tcp
		timer := time.AfterFunc(secondTryTimeout, func() { _ = conn.Close() }) // ends the read
		defer timer.Stop()
	}
	return x.readHead()
}

func isDelivered(response *http.Response) bool {
	return response.StatusCode < http.StatusMultipleChoices || response.StatusCode == http.StatusNotModified
}
