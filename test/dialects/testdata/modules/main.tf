# A group that is wired as the public modules do it.

data "aws_ec2_instance_type" "small" {
  instance_type = "t2.micro"
}

data "aws_subnet" "private" {
  id = "subnet-0a1b"
}

resource "aws_launch_template" "shop" {
  name_prefix            = "shop-"
  image_id               = "ami-web"
  instance_type          = data.aws_ec2_instance_type.small.instance_type
  update_default_version = true
  tags                   = { Release = var.release }

  block_device_mappings {
    device_name = "/dev/xvda"
    ebs {
      encrypted = true
    }
  }
  capacity_reservation_specification {
    capacity_reservation_target {
      capacity_reservation_id = "cr-0a1b"
    }
  }
  cpu_options {
    core_count       = 1
    threads_per_core = 1
  }
  instance_market_options {
    market_type = "spot"
    spot_options {
      max_price = "0.02"
    }
  }
  network_interfaces {
    device_index = 0
    connection_tracking_specification {
      udp_timeout = 60
    }
  }
  tag_specifications {
    resource_type = "instance"
    tags          = { Cores = data.aws_ec2_instance_type.small.default_vcpus }
  }
}

resource "aws_autoscaling_group" "shop" {
  name               = "shop"
  min_size           = 2
  max_size           = 2
  availability_zones = [data.aws_subnet.private.availability_zone]
  capacity_rebalance = true

  launch_template {
    id      = aws_launch_template.shop.id
    version = aws_launch_template.shop.latest_version
  }
  tag {
    key                 = "Role"
    value               = "web"
    propagate_at_launch = true
  }
}

resource "aws_autoscaling_traffic_source_attachment" "shop" {
  autoscaling_group_name = aws_autoscaling_group.shop.id

  traffic_source {
    identifier = "arn:aws:elasticloadbalancing:us-east-1:000000000000:targetgroup/web/73e2d6bc24d8a067"
    type       = "elbv2"
  }
}

resource "aws_cloudwatch_metric_alarm" "credits" {
  alarm_name          = "credits"
  namespace           = "AWS/EC2"
  metric_name         = "CPUCreditBalance"
  dimensions          = { AutoScalingGroupName = aws_autoscaling_group.shop.name }
  statistic           = "Minimum"
  period              = 300
  evaluation_periods  = 1
  comparison_operator = "LessThanThreshold"
  threshold           = 10
}
