package aws

import (
	"context"
	"regexp"
	"strings"
	"time"

	"github.com/asctl/as/internal/rpc/dialects"
)

var profileName = regexp.MustCompile(`^[\w+=,.@-]{1,128}$`)

type instanceProfile struct {
	InstanceProfileName, InstanceProfileId, Arn, Path string
	CreateDate                                        time.Time
	Roles                                             []emptyResult
}

// getInstanceProfile makes up a profile without roles for any valid name. Launch templates accept any profile, and clients call
// this only to learn its ARN.
func getInstanceProfile(_ context.Context, _ *call, in struct {
	InstanceProfileName string `as:"required"`
}) (out struct{ InstanceProfile instanceProfile }, _ error) {
	name := in.InstanceProfileName
	if !profileName.MatchString(name) {
		return out, dialects.Refuse("InstanceProfileName", "must be at most 128 letters, digits and characters of _+=,.@-")
	}
	out.InstanceProfile = instanceProfile{
		InstanceProfileName: name, InstanceProfileId: "AIPA" + strings.ToUpper(dialects.Hash(name)[:17]),
		Arn: "arn:aws:iam::" + dialects.Account + ":instance-profile/" + name, Path: "/", CreateDate: time.Unix(0, 0),
	}
	return out, nil
}
