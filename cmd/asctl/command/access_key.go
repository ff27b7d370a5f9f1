package command

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const (
	// ownFormats is the annotation of a command that has further output formats.
	ownFormats = "formats"
	envFormat  = "env"
)

// keyExports sets the variables from which the clients of AWS, Alibaba, Huawei and Open Telekom Cloud read a key.
const keyExports = `export AWS_ACCESS_KEY_ID=%[1]s
export AWS_SECRET_ACCESS_KEY=%[2]s
export ALIBABA_CLOUD_ACCESS_KEY_ID=%[1]s
export ALIBABA_CLOUD_ACCESS_KEY_SECRET=%[2]s
export HUAWEICLOUD_SDK_AK=%[1]s
export HUAWEICLOUD_SDK_SK=%[2]s
export OS_ACCESS_KEY=%[1]s
export OS_SECRET_KEY=%[2]s
`

var (
	keyIDPattern     = regexp.MustCompile(`^AS([0-9A-F]{8})[A-Z2-7]{10}$`) // the group is the id of the token
	keySecretPattern = regexp.MustCompile(`^[0-9a-f]+$`)
)

func accessKeyVerbs() []verb {
	return []verb{
		createAccessKeyVerb(),
		listAs("list", resource.AccessKeys, "List the access keys, without their secrets", "access-key list"),
		revokeAccessKeyVerb(),
	}
}

// createAccessKeyVerb has the flags of token create.
func createAccessKeyVerb() verb {
	token := createTokenVerb()
	v := token
	v.short = "Create an access key and show its secret, once"
	v.long += "\nAll grants name the same namespace, which is the one that the key's requests work in. The servers need a master-key.\n" +
		"-o env prints the variables that the clients of AWS, Alibaba, Huawei and Open Telekom Cloud read, for a shell."
	v.examples = []string{
		"access-key create --description ci --grant editor@default --grant metrics-writer@default --ttl 30d",
		"access-key create --description terraform --grant editor@default -o env",
	}
	v.setup = func(c *call) {
		token.setup(c)
		c.command.Annotations = map[string]string{ownFormats: envFormat}
	}
	v.check = func(c *call) error {
		if c.Flags.Format == output.Name {
			return errors.New("-o name is not possible: it would lose the secret")
		}
		if err := token.check(c); err != nil {
			return err
		}
		c.request.(*pb.CreateTokenRequest).Token.AccessKey = true
		return nil
	}
	v.show = showNewAccessKey
	return v
}

func showNewAccessKey(_ context.Context, c *call, m proto.Message) error {
	t := m.(*pb.Token)
	switch {
	case c.Flags.Format == output.JSON || c.Flags.Format == output.YAML:
		return c.Printer().One(t, nil)
	case c.Flags.DryRun && c.Flags.Format == envFormat:
		return nil
	case c.Flags.DryRun:
		c.Done("access-key", "new", "created")
		return nil
	case t.SecretAccessKey == "":
		return fmt.Errorf("the access key %s exists already, and its secret is not shown again: revoke it and create another", t.AccessKeyId)
	case !keyIDPattern.MatchString(t.AccessKeyId) || !keySecretPattern.MatchString(t.SecretAccessKey): // a shell may run the output
		return errors.New("the server has returned a malformed access key")
	}
	c.Note("keep this secret: it is not shown again")
	format := "Access key id:      %s\nSecret access key:  %s\n"
	if c.Flags.Format == envFormat {
		format = keyExports
	}
	_, err := fmt.Fprintf(c.Out, format, t.AccessKeyId, t.SecretAccessKey)
	return err
}

// revokeAccessKeyVerb reads the token first, since its name has only a part of the key's id.
func revokeAccessKeyVerb() verb {
	var keyID, name string
	return verb{
		name: "revoke", short: "Delete an access key, so that it is refused from now on",
		long: "All nodes refuse it within a second.", examples: []string{"access-key revoke AS1A2B3C4DQX7RT2MZ4K"},
		args: []argument{{label: "KEY_ID", read: func(_ *call, words []string) error {
			m := keyIDPattern.FindStringSubmatch(words[0])
			if m == nil { // not quoted: it may be the secret
				return errors.New("KEY_ID must be AS and 18 more characters, as asctl access-key list shows it")
			}
			keyID, name = words[0], "tokens/"+strings.ToLower(m[1])
			return nil
		}}},
		run: func(ctx context.Context, c *call) error {
			t, err := c.Call(ctx, "GetToken", &pb.GetTokenRequest{Name: name})
			if err != nil {
				return err
			}
			if t.(*pb.Token).AccessKeyId != keyID {
				return fmt.Errorf("%s is not the access key %s; see asctl access-key list", name, keyID)
			}
			if _, err := c.Call(ctx, "RevokeToken", &pb.RevokeTokenRequest{Name: name}); err != nil {
				return err
			}
			c.Done("access-key", keyID, "revoked")
			return nil
		},
	}
}
