package rpc

import (
	"encoding/base64"
	"encoding/json"
	"hash/fnv"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/asctl/as/internal/autoscaling"
)

// position is the content of a page token: the last row of the page before, and the
// request that the token belongs to.
type position struct {
	Request uint64   `json:"r"`
	Key     Key      `json:"k"`
	Values  []scalar `json:"v,omitempty"`
	Total   int32    `json:"n,omitempty"` // of a filtered list, as counted before; 0: not counted

	given bool // there was a token
}

// before reports whether the position is before a row.
func (p position) before(by order, values []scalar, key Key) bool {
	if c := by.compare(p.Values, values); c != 0 {
		return c < 0
	}
	return p.Key.compare(key) < 0
}

func pageToken(req ListRequest, last position) string {
	last.Request = requestHash(req)
	text, err := json.Marshal(last)
	if err != nil {
		panic("rpc: encode a page token: " + err.Error()) // texts and finite numbers
	}
	return base64.RawURLEncoding.EncodeToString(text)
}

// parsePageToken reads the request's token, which must belong to the same list, with
// the same filter and order.
func parsePageToken(req ListRequest, values int) (position, error) {
	var p position
	if req.GetPageToken() == "" {
		return p, nil
	}
	text, err := base64.RawURLEncoding.DecodeString(req.GetPageToken())
	if err == nil {
		err = json.Unmarshal(text, &p)
	}
	switch {
	case err != nil || len(p.Values) != values && p.Request == requestHash(req):
		return p, autoscaling.FieldErrorf("page_token", "must be a next_page_token that this list returned")
	case p.Request != requestHash(req):
		return p, autoscaling.FieldErrorf("page_token",
			"belongs to another request: parent, filter and order_by must be the same for all pages")
	}
	p.given = true
	return p, nil
}

// requestHash returns the same for all pages of a list.
func requestHash(req ListRequest) uint64 {
	canonical := proto.Clone(req).ProtoReflect()
	fields := canonical.Descriptor().Fields()
	for _, name := range []protoreflect.Name{"page_size", "page_token", "skip", "consistency"} {
		canonical.Clear(fields.ByName(name))
	}
	content, err := proto.MarshalOptions{Deterministic: true}.Marshal(canonical.Interface())
	if err != nil {
		panic("rpc: encode a decoded request: " + err.Error())
	}
	h := fnv.New64a()
	_, _ = h.Write([]byte(canonical.Descriptor().FullName())) // never fails
	_, _ = h.Write(content)
	return h.Sum64()
}
