package aws

func ec2Operations() table { return table{} }
