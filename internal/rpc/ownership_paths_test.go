package rpc_test

import (
	"testing"
)

func TestOwnersKeepThePathsAndRedirectsOfTheirHosts(t *testing.T) {
	const othersGet = "whose requests another group gets"
	w := newTenants(t, withAuth)
	site := inPool(`hostnames: ["site.test", "site.test/docs"] redirect_hostnames: "www.test"`)
	w.group(root, "default/site", site, accepted)
	w.group(root, "default/shop", "", accepted)
	w.group(shopToken, "default/shop", inPool(`hostnames: "site.test/shop"`), othersGet)
	w.group(shopToken, "default/shop", inPool(`hostnames: "shop.test" redirect_hostnames: "www.test"`), othersGet)
	w.group("editor@default", "default/shop", inPool(`hostnames: "site.test/shop"`), accepted)
	w.group(shopToken, "default/shop", inPool(`hostnames: "site.test/shop" weight: 2`), accepted)

	w.group(root, "staging/api", inPool(`hostnames: "site.test/api"`), "which another namespace has")
	w.group(root, "staging/api", inPool(`hostnames: "www.test"`), "another namespace redirects www.test")
	w.group(staging, "staging/site", site, "overlaps")
	w.group(root, "staging/site", site, accepted) // as when the site moves
}
