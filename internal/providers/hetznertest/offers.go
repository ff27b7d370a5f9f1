package hetznertest

import (
	"cmp"
	"encoding/json"
	"net/http"
	"slices"

	"github.com/hetznercloud/hcloud-go/v2/hcloud/schema"
)

type prices = []schema.PricingServerTypePrice

var (
	serverTypes = []schema.ServerType{
		{ID: 1, Name: "cx23", Cores: 2, Memory: 4, Architecture: "x86", Prices: prices{
			{Location: "fsn1", PriceHourly: schema.Price{Net: "0.0100", Gross: "0.0119"}},
			{Location: "nbg1", PriceHourly: schema.Price{Net: "0.0200", Gross: "0.0238"}},
		}},
		{ID: 2, Name: "cax21", Cores: 4, Memory: 8, Architecture: "arm", Prices: prices{
			{Location: "fsn1", PriceHourly: schema.Price{Net: "0.0300", Gross: "0.0357"}},
		}},
		{ID: 3, Name: "cpx22", Cores: 2, Memory: 4, Architecture: "x86", Prices: prices{
			{Location: "fsn1", PriceHourly: schema.Price{Net: "0.0400", Gross: "0.0476"}},
			{Location: "nbg1", PriceHourly: schema.Price{Net: "0.0400", Gross: "0.0476"}},
		}},
	}
	images = []schema.Image{
		{ID: 11, Type: "system", Name: new("debian-13"), Architecture: "x86", Status: "available"},
		{ID: 12, Type: "system", Name: new("debian-13"), Architecture: "arm", Status: "available"},
		{ID: 13, Type: "snapshot", Description: "web", Architecture: "x86", Status: "available"},
		{ID: 14, Type: "snapshot", Description: "web", Architecture: "x86", Status: "available"},
		{ID: 15, Type: "snapshot", Description: "web", Architecture: "x86", Status: "creating"},
	}
	networks = []object{{"id": 21, "name": "private"}, {"id": 22, "name": "other"}}
)

// newServerTypes returns the types of a new project, each supported where it has a price.
func newServerTypes() []schema.ServerType {
	types := slices.Clone(serverTypes)
	for n := range types {
		for _, p := range types[n].Prices {
			types[n].Locations = append(types[n].Locations, schema.ServerTypeLocation{Name: p.Location, Available: true})
		}
	}
	return types
}

func (a *API) routeOffers() {
	named := func(r *http.Request, o object) bool { return allows(r, "name", o["name"].(string)) }
	routeList(a, "networks", &networks, named)
	routeList(a, "firewalls", &[]object{{"id": 31, "name": "web"}}, named)
	routeList(a, "ssh_keys", &[]object{{"id": 41, "name": "admin"}}, named)
	routeList(a, "server_types", &a.project.ServerTypes, func(r *http.Request, t schema.ServerType) bool {
		return allows(r, "name", t.Name)
	})
	routeList(a, "images", &images, func(r *http.Request, i schema.Image) bool {
		return allows(r, "name", *cmp.Or(i.Name, new(""))) && allows(r, "type", i.Type) &&
			allows(r, "architecture", i.Architecture) && allows(r, "status", i.Status)
	})
	a.route("GET /v1/pricing", func(*http.Request) (int, object) {
		return http.StatusOK, object{"pricing": object{"currency": "EUR", "vat_rate": "19.00", "server_types": a.project.ServerTypes}}
	})
	groups := &a.project.PlacementGroups
	routeList(a, "placement_groups", groups, func(r *http.Request, g schema.PlacementGroup) bool {
		return allows(r, "name", g.Name)
	})
	a.route("POST /v1/placement_groups", func(r *http.Request) (int, object) {
		g := schema.PlacementGroup{ID: a.newID()}
		if json.NewDecoder(r.Body).Decode(&g) != nil || g.Type != "spread" {
			return invalid("type", "must be spread")
		}
		if slices.ContainsFunc(*groups, func(other schema.PlacementGroup) bool { return other.Name == g.Name }) {
			return refuse(http.StatusConflict, "uniqueness_error", "name is already used")
		}
		*groups = append(*groups, g)
		return http.StatusCreated, object{"placement_group": g}
	})
}
