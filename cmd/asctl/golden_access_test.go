package main

import (
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/emptypb"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestAccessCommands(t *testing.T) {
	grants := []*pb.Grant{{Role: "executor", Namespace: "default", Groups: []string{"web"}, Rules: []string{"add-two"}}}
	old := &pb.Token{
		Name: "tokens/1a2b3c4d", Description: "ci", Grants: grants, CreateTime: at(-24 * time.Hour), CreatedBy: "cert:alice",
		LastUsedTime: at(0), ExpireTime: at(720 * time.Hour),
	}
	made := proto.Clone(old).(*pb.Token)
	made.Token = "as_1a2b3c4d_made-by-the-fake-server"
	checkGolden(t, []goldenFile{
		{"token", func() *fake {
			list := &pb.ListTokensResponse{Tokens: []*pb.Token{old}, TotalSize: proto.Int32(1)}
			return newFake().answer("ListTokens", list, nil).answer("GetToken", old, nil).
				answer("CreateToken", made, nil).answer("RevokeToken", &emptypb.Empty{}, nil)
		}, []string{
			"token list", "token list -o name", "token get 1a2b3c4d", "token get tokens/1a2b3c4d -o json",
			"token create --description ci --grant executor@default/web --rule add-two --ttl 720h",
			"token create --description ci --grant viewer@* -o json", "token create --description ci",
			"token create --description ci --grant root@default",
			"token revoke 1a2b3c4d", "token revoke 1a2b3c4d --dry-run", "token revoke",
		}},
		{"auth", func() *fake {
			return newFake().answer("BootstrapToken", made, nil).answer("RotateInstanceKey", &emptypb.Empty{}, nil).
				answer("WhoAmI", &pb.Caller{Principal: "token:ci (as_1a2b3c4d)", Grants: grants, AccessControl: true}, nil)
		}, []string{
			"auth bootstrap", "auth bootstrap -o json", "auth bootstrap --secret-file nowhere", "auth whoami",
			"auth whoami -o json", "auth rotate-instance-key", "auth rotate-instance-key --dry-run", "auth rotate-instance-key now",
		}},
		{"auth_refused", func() *fake {
			done := refused(codes.FailedPrecondition, "WRONG_STATE", "the cluster got its first token")
			return newFake().answer("BootstrapToken", nil, done).answer("WhoAmI", &pb.Caller{}, nil)
		}, []string{"auth bootstrap", "auth whoami"}},
	})
}

func TestAccessKeyCommands(t *testing.T) {
	key := &pb.Token{
		Name: "tokens/1a2b3c4d", Description: "ci", Grants: []*pb.Grant{{Role: "editor", Namespace: "default"}},
		CreateTime: at(-24 * time.Hour), CreatedBy: "cert:alice", AccessKey: true, AccessKeyId: "AS1A2B3C4DQX7RT2MZ4K", MasterKeyId: "0a0b0c0d",
	}
	creates := func(secret string) func() *fake {
		return func() *fake {
			made := proto.CloneOf(key)
			made.SecretAccessKey = secret
			list := &pb.ListTokensResponse{Tokens: []*pb.Token{key}, TotalSize: proto.Int32(1)}
			return newFake().answer("CreateToken", made, nil).answer("ListTokens", list, nil).answer("GetToken", key, nil).
				answer("RevokeToken", &emptypb.Empty{}, nil)
		}
	}
	const create = "access-key create --description ci --grant editor@default"
	checkGolden(t, []goldenFile{
		{"access_key", creates("0123456789abcdef0123456789abcdef01234567"), []string{
			create + " --grant metrics-writer@default --ttl 720h", create + " -o env", create + " -o json", create + " -o name",
			"access-key create --description ci", "access-key list", "access-key list -o env",
			"access-key revoke AS1A2B3C4DQX7RT2MZ4K", "access-key revoke AS1A2B3C4DAAAAAAAAAA", "access-key revoke 1a2b3c4d",
		}},
		{"access_key_without_secret", creates(""), []string{create + " -o env", create + " --dry-run", create + " --dry-run -o env"}},
		{"access_key_malformed", creates("two words"), []string{create + " -o env"}},
	})
}
