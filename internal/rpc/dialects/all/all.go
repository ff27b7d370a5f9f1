// Package all lists the dialects, for the server and the reference.
package all

import (
	"github.com/asctl/as/internal/rpc/dialects"
	"github.com/asctl/as/internal/rpc/dialects/aws"
	"github.com/asctl/as/internal/rpc/dialects/ess"
	"github.com/asctl/as/internal/rpc/dialects/huawei"
)

// Dialects returns the dialects in the order in which they may claim a request.
func Dialects() []*dialects.Dialect {
	return []*dialects.Dialect{aws.Dialect(), ess.Dialect(), huawei.Dialect()}
}
