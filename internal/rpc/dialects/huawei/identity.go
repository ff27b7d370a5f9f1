package huawei

import (
	"context"

	"github.com/asctl/as/internal/rpc/dialects"
)

func identityOperations() table {
	return table{"GET /v3/projects": dialects.Op(listProjects), "GET /v3/auth/catalog": dialects.Op(getCatalog)}
}

type project struct {
	Id, Name string
	Enabled  bool
}

// listProjects returns the key's namespace as the one project, under whatever name the client asks for.
func listProjects(_ context.Context, c *call, in struct{ Name string }) (out struct{ Projects []project }, err error) {
	if in.Name == "" {
		in.Name = c.Key.Namespace
	}
	out.Projects = []project{{Id: c.Key.Namespace, Name: in.Name, Enabled: true}}
	return out, nil
}

type (
	endpoint struct{ Interface, Region, Url string }
	service  struct {
		Type, Name string
		Endpoints  []endpoint
	}
)

// getCatalog names this server for each region of Open Telekom Cloud, whose client takes only an endpoint of its own region.
func getCatalog(_ context.Context, c *call, _ none) (out struct{ Catalog []service }, err error) {
	url := "://" + c.Request.Host + "/autoscaling-api/v1/" + c.Key.Namespace
	if c.Request.TLS != nil || c.Request.Header.Get("X-Forwarded-Proto") == "https" {
		url = "https" + url
	} else {
		url = "http" + url
	}
	endpoints := dialects.Map([]string{"eu-de", "eu-nl", "eu-ch2"}, func(region string) endpoint { return endpoint{"public", region, url} })
	out.Catalog = []service{{Type: "asv1", Name: "asv1", Endpoints: endpoints}}
	return out, nil
}
