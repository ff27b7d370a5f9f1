package command

import (
	"testing"

	"google.golang.org/protobuf/types/known/timestamppb"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestAConfirmedRestoreGetsNoLimitThatSelectsOtherBackups(t *testing.T) {
	backupsAt := func(seconds ...int64) *pb.RestoreVolumesResponse {
		response := &pb.RestoreVolumesResponse{}
		for _, s := range seconds {
			backup := &pb.Backup{Time: &timestamppb.Timestamp{Seconds: s}}
			response.Restores = append(response.Restores, &pb.RestoreVolumesResponse_Restore{Backup: backup})
		}
		return response
	}
	for limited, want := range map[*pb.RestoreVolumesResponse]int64{backupsAt(1, 3): 3, backupsAt(2, 3): 0} {
		request := &pb.RestoreVolumesRequest{}
		err := limitToBackups(request, backupsAt(1, 3), func() (*pb.RestoreVolumesResponse, error) { return limited, nil })
		if got := request.Time.GetSeconds(); err != nil || got != want {
			t.Errorf("the limit is %d, want %d; error: %v", got, want, err)
		}
	}
}
