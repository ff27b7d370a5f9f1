//go:build sdks

package dialects

// These imports keep the SDKs in go.mod until tests use them.
import (
	_ "github.com/huaweicloud/huaweicloud-sdk-go-v3/services/as/v1"
	_ "github.com/opentelekomcloud/gophertelekomcloud/openstack"
	_ "github.com/opentelekomcloud/gophertelekomcloud/openstack/autoscaling/v1/groups"
)
