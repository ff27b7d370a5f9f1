package builtin

import "net/http"

// findAsset asks the group's other versions for an asset that the first response lacks. No cookie says which version a
// second tab or a cache needs. It returns the response that the client gets, whose attempt is then the current one.
func (x *exchange) findAsset(first *http.Response) *http.Response {
	if !x.guest.misses(first) {
		return first
	}
	own := x.visit.route.affinities.Load().membershipOf(x.target)
	if own.group == nil {
		return first
	}
	for _, v := range own.group.versions {
		if v == own.version || x.clientLeft() {
			continue
		}
		found := x.askVersion(v)
		if found != nil {
			x.guest.isLent = true
			return found
		}
	}
	return first
}

// askVersion returns nil, and keeps the current attempt, unless the version has the asset.
func (x *exchange) askVersion(v *version) *http.Response {
	first := x.leg
	x.leg = leg{}
	response, err := x.send(wish{home: v.tag, bond: bondOnly}) //nolint:bodyclose // release closes the connection
	if err != nil || !isDelivered(response) || x.guest.misses(response) {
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

func isDelivered(response *http.Response) bool {
	return response.StatusCode < http.StatusMultipleChoices || response.StatusCode == http.StatusNotModified
}
