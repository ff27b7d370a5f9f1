package rpc_test

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc"
	"github.com/asctl/as/internal/rpc/rpctest"
	"github.com/asctl/as/internal/trust/secret"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const (
	oldMaster = "the old master key, which is long enough"
	newMaster = "the new master key, which is long enough"
)

// keyed is a cluster with access control and a master key. The leader creates keys, and the follower verifies them.
type keyed struct {
	*rpctest.Cluster
	t      *testing.T
	master *secret.Keyring
	api    rpctest.Clients
}

func startKeyed(t *testing.T) keyed {
	k := keyed{t: t, master: &secret.Keyring{}}
	k.setMaster(oldMaster)
	k.Cluster = rpctest.Start(t, 2, withAuth, func(cfg *rpctest.Config) { cfg.Auth.Keys, cfg.V1.Keys = k.master, k.master })
	k.api = rpctest.NewClients(k.Nodes[0].Server.Channel())
	return k
}

func (k keyed) setMaster(lines ...string) {
	if err := k.master.Set(strings.Join(lines, "\n")); err != nil {
		k.t.Fatal(err)
	}
}

func keyRequest(namespaces ...string) *pb.CreateTokenRequest {
	token := &pb.Token{Description: "ci", AccessKey: true, Ttl: durationpb.New(time.Hour)}
	for _, n := range namespaces {
		token.Grants = append(token.Grants, &pb.Grant{Role: "editor", Namespace: n})
	}
	return &pb.CreateTokenRequest{Token: token}
}

func (k keyed) create(namespaces ...string) *pb.Token {
	k.t.Helper()
	return rpctest.OK[*pb.Token](k.t)(k.api.CreateToken(as("admin@*"), keyRequest(namespaces...)))
}

// verify presents a key from an address, which is only a label: nothing is sent.
func (k keyed) verify(source, keyID, keySecret string) (rpc.AccessKey, error) {
	ctx := rpc.WithConnection(context.Background(), source+":1", nil)
	return k.Nodes[1].Server.VerifyKey(ctx, "aws/DescribeTags", keyID, func(s string) bool { return s == keySecret })
}

func (k keyed) want(reason autoscaling.Reason, words, keyID, keySecret string) *autoscaling.Error {
	k.t.Helper()
	key, err := k.verify("192.0.2.1", keyID, keySecret)
	var refused *autoscaling.Error
	if !errors.As(err, &refused) || refused.Reason != reason || !strings.Contains(refused.Message, words) || key != (rpc.AccessKey{}) {
		k.t.Fatalf("key %q: %+v, %v; want %s with %q", keyID, key, err, reason, words)
	}
	return refused
}

func (k keyed) works(key *pb.Token) rpc.AccessKey {
	k.t.Helper()
	return rpctest.OK[rpc.AccessKey](k.t)(k.verify("192.0.2.1", key.AccessKeyId, key.SecretAccessKey))
}

func TestAnAccessKeyIsDerivedFromTheMasterKeyAndWorksUntilItEnds(t *testing.T) {
	k := startKeyed(t)
	key := k.create("shop", "shop")
	id, keyID := strings.TrimPrefix(key.Name, "tokens/"), key.AccessKeyId
	sum := func(message string) []byte {
		mac := hmac.New(sha256.New, []byte(oldMaster))
		mac.Write([]byte(message))
		return mac.Sum(nil)
	}
	if !regexp.MustCompile("^AS"+strings.ToUpper(id)+"[A-Z2-7]{10}$").MatchString(keyID) || key.Token != "" || !key.AccessKey ||
		key.SecretAccessKey != hex.EncodeToString(sum("secret " + keyID))[:40] || key.MasterKeyId != k.master.IDs()[0] {
		t.Fatal(key)
	}
	k.want(autoscaling.Unauthenticated, "signature", keyID, "wrong")
	if _, err := k.verify("192.0.2.1", keyID, ""); !errors.Is(err, rpc.ErrWrongSignature) || !k.Nodes[1].Server.LastUse(id).IsZero() {
		t.Errorf("a wrong signature is %v, or counts as a use", err)
	}
	got := k.works(key)
	token := "as_" + id + "_" + base64.RawURLEncoding.EncodeToString(sum("token "+keyID))
	if got != (rpc.AccessKey{Token: token, TokenID: id, Namespace: "shop"}) || k.Nodes[1].Server.LastUse(id).IsZero() {
		t.Errorf("%+v, or the use is not noted", got)
	}
	if who := rpctest.OK[*pb.Caller](t)(k.api.WhoAmI(bearing(got.Token), &pb.WhoAmIRequest{})); who.Principal != "token:ci (as_"+id+")" {
		t.Error(who)
	}

	plain := keyRequest("shop")
	plain.Token.AccessKey = false
	other := rpctest.OK[*pb.Token](t)(k.api.CreateToken(as("admin@*"), plain))
	list := rpctest.OK[*pb.ListTokensResponse](t)(k.api.ListTokens(as("admin@*"), &pb.ListTokensRequest{Filter: "access_key = true"}))
	if len(list.Tokens) != 1 || list.Tokens[0].AccessKeyId != keyID || list.Tokens[0].SecretAccessKey != "" || other.AccessKeyId != "" {
		t.Errorf("the keys are %v, and the token is %v", list, other)
	}
	ofToken := "AS" + strings.ToUpper(other.Token[3:11]) + keyID[10:]
	for _, wrong := range []string{"", "x", keyID[:10] + "0000000000", strings.ToLower(keyID), keyID + "A", ofToken, token} {
		k.want(autoscaling.Unauthenticated, "unknown", wrong, key.SecretAccessKey)
	}

	revoked := k.create("shop")
	k.works(revoked)
	rpctest.OK[any](t)(k.api.RevokeToken(as("admin@*"), &pb.RevokeTokenRequest{Name: revoked.Name}))
	k.want(autoscaling.Unauthenticated, "revoked", revoked.AccessKeyId, revoked.SecretAccessKey)
	k.Now.Add(int64(autoscaling.Time(0).Add(2 * time.Hour)))
	k.want(autoscaling.Unauthenticated, "expired", keyID, key.SecretAccessKey)
}

func TestTheSecretOfAnAccessKeyIsShownOnce(t *testing.T) {
	k := startKeyed(t)
	var got []*pb.Token
	for _, dry := range []bool{true, false, false} {
		req := keyRequest("default")
		req.RequestId, req.ValidateOnly = "once", dry
		got = append(got, rpctest.OK[*pb.Token](t)(k.api.CreateToken(as("admin@*"), req)))
	}
	if got[0].SecretAccessKey+got[2].SecretAccessKey+got[2].Token != "" || got[2].AccessKeyId != got[1].AccessKeyId {
		t.Errorf("the dry run, the call and its repetition return %v", got)
	}
	k.works(got[1])
}

func TestAccessKeysAreRefusedWithAReason(t *testing.T) {
	refuses := func(c *rpctest.Cluster, code codes.Code, reason autoscaling.Reason, words string, namespaces ...string) {
		t.Helper()
		_, err := c.Nodes[0].Clients().CreateToken(context.Background(), keyRequest(namespaces...))
		if st := rpctest.WantError(t, err, code, reason); !strings.Contains(st.Message(), words) {
			t.Errorf("%v lacks %q", err, words)
		}
		if tokens := slices.Collect(c.Nodes[0].View().Tokens()); len(tokens) > 0 {
			t.Errorf("the state has %v", tokens)
		}
	}
	refuses(rpctest.Start(t, 1), codes.FailedPrecondition, autoscaling.DependencyMissing, "no master-key is set", "a")
	c := rpctest.Start(t, 1, withMasterKey)
	refuses(c, codes.InvalidArgument, autoscaling.InvalidArgument, "one namespace, not *", "*")
	refuses(c, codes.InvalidArgument, autoscaling.InvalidArgument, "one namespace, not *", "a", "*")
	refuses(c, codes.InvalidArgument, autoscaling.InvalidArgument, "one namespace, not a and b", "a", "b")
}

func TestAnAccessKeyNeedsTheMasterKeyThatCreatedIt(t *testing.T) {
	k := startKeyed(t)
	old := k.create("default")
	k.setMaster(newMaster, oldMaster)
	young := k.create("default")
	k.works(old)
	k.setMaster(newMaster)
	k.works(young)
	k.want(autoscaling.Unauthenticated, "master key "+old.MasterKeyId, old.AccessKeyId, old.SecretAccessKey)
	k.setMaster(newMaster, oldMaster)
	k.works(old)
}

func TestWrongSignaturesAndUnknownKeysShareTheLimitOfWrongTokens(t *testing.T) {
	k := startKeyed(t)
	key := k.create("default")
	for range 15 {
		k.want(autoscaling.Unauthenticated, "signature", key.AccessKeyId, "wrong")
		k.want(autoscaling.Unauthenticated, "unknown", "unknown", "wrong")
	}
	for _, keyID := range []string{key.AccessKeyId, "unknown"} {
		if refused := k.want(autoscaling.LimitExceeded, "too many", keyID, "wrong"); refused.RetryAfter <= 0 {
			t.Errorf("%+v does not say when to retry", refused)
		}
	}
	k.works(key)
	if _, err := k.verify("192.0.2.2", key.AccessKeyId, "wrong"); !errors.Is(err, rpc.ErrWrongSignature) {
		t.Errorf("from another address: %v", err)
	}
}

func TestANodeWithoutNewsAcceptsAccessKeysOnlyFromItsHost(t *testing.T) {
	k := startKeyed(t)
	key := k.create("default")
	k.Nodes[1].Age.Store(int64(time.Hour))
	k.want(autoscaling.NoLeader, "cannot tell", key.AccessKeyId, key.SecretAccessKey)
	if _, err := k.verify("127.0.0.1", key.AccessKeyId, key.SecretAccessKey); err != nil {
		t.Error(err)
	}
}

func TestWithoutAccessControlEveryAccessKeyIsAccepted(t *testing.T) {
	key, err := rpctest.Start(t, 1).Nodes[0].Server.VerifyKey(t.Context(), "aws/DescribeTags", "any", func(string) bool {
		t.Error("the signature was checked")
		return false
	})
	if err != nil || key != (rpc.AccessKey{Namespace: "default"}) {
		t.Errorf("%+v, %v", key, err)
	}
}
