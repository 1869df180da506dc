# A region of Idunn in an EC2 Auto Scaling group. docs/guides/aws.md says how to use it.
# This template passes cfn-lint. It has never run on AWS.
AWSTemplateFormatVersion: "2010-09-09"
Description: A region of Idunn, with its bucket, Auto Scaling group and load balancer

Parameters:
  Vpc:
    Type: AWS::EC2::VPC::Id
  Subnets:
    Type: List<AWS::EC2::Subnet::Id>
    Description: Public subnets of that VPC, at most one in each availability zone
  KeyName:
    Type: AWS::EC2::KeyPair::KeyName
    Description: The SSH key of the user admin
  SshFrom:
    Type: String
    Description: The addresses that may connect by SSH, such as 203.0.113.7/32
    AllowedPattern: ^(\d{1,3}\.){3}\d{1,3}/\d{1,2}$
  MinSize:
    Type: Number
    Description: With 1, services wait for a new instance after a loss. With 2 or more, another one stands ready
    Default: 1
    MinValue: 1
  MaxSize:
    Type: Number
    Description: If this equals MinSize, the group keeps its size, and the stack has no function that resizes it
    Default: 3
    MinValue: 1
  InstanceType:
    Type: String
    Default: t3.small
  Image:
    Type: AWS::SSM::Parameter::Value<AWS::EC2::Image::Id>
    Description: The SSM parameter that names a Debian image. For Graviton, end it in arm64
    Default: /aws/service/debian/release/13/latest/amd64
  DiskGiB:
    Type: Number
    Default: 40
    MinValue: 16
  DrainSeconds:
    Type: Number
    Description: How long each termination waits, so that Idunn can move the services away. A failover waits too
    Default: 600
    MinValue: 120
    MaxValue: 7200
  HostedZone:
    Type: String
    Description: Optional. The id of the Route 53 zone in which DomainName is to point at the load balancer
    Default: ""
  DomainName:
    Type: String
    Description: Optional. A name in that zone, such as app.example.org or *.example.org
    Default: ""

Rules:
  DomainNeedsZone:
    RuleCondition: !Not [!Equals [!Ref DomainName, ""]]
    Assertions:
      - Assert: !Not [!Equals [!Ref HostedZone, ""]]
        AssertDescription: DomainName needs HostedZone

Conditions:
  Scales: !Not [!Equals [!Ref MinSize, !Ref MaxSize]]
  HasDomain: !Not [!Equals [!Ref DomainName, ""]]

Resources:
  # The region lies under idunn/, and the installer under install/. Versioning stays off: it would keep every heartbeat.
  Bucket:
    Type: AWS::S3::Bucket
    DeletionPolicy: Retain
    UpdateReplacePolicy: Retain
    Properties:
      PublicAccessBlockConfiguration:
        BlockPublicAcls: true
        BlockPublicPolicy: true
        IgnorePublicAcls: true
        RestrictPublicBuckets: true
      LifecycleConfiguration:
        Rules:
          - Status: Enabled
            AbortIncompleteMultipartUpload: { DaysAfterInitiation: 1 }

  BucketPolicy:
    Type: AWS::S3::BucketPolicy
    DeletionPolicy: Retain
    UpdateReplacePolicy: Retain
    Properties:
      Bucket: !Ref Bucket
      PolicyDocument:
        Version: "2012-10-17"
        Statement:
          # What idunn region policy prints. It keeps a stray aws s3 sync from putting old records back.
          - Effect: Deny
            Principal: "*"
            Action: s3:PutObject
            Resource:
              - !Sub ${Bucket.Arn}/idunn/region
              - !Sub ${Bucket.Arn}/idunn/restrictions
              - !Sub ${Bucket.Arn}/idunn/standbys
              - !Sub ${Bucket.Arn}/idunn/operations/*
              - !Sub ${Bucket.Arn}/idunn/members/*
              - !Sub ${Bucket.Arn}/idunn/beats/*
              - !Sub ${Bucket.Arn}/idunn/claims/*
              - !Sub ${Bucket.Arn}/idunn/ended/*
              - !Sub ${Bucket.Arn}/idunn/race-tests/*
              - !Sub ${Bucket.Arn}/idunn/packages/*
              - !Sub ${Bucket.Arn}/idunn/secrets/*
            Condition:
              "Null": { "s3:if-match": "true", "s3:if-none-match": "true" }
          - Effect: Deny
            Principal: "*"
            Action: s3:*
            Resource: [!GetAtt Bucket.Arn, !Sub "${Bucket.Arn}/*"]
            Condition:
              Bool: { "aws:SecureTransport": "false" }

  Role:
    Type: AWS::IAM::Role
    Properties:
      AssumeRolePolicyDocument:
        Version: "2012-10-17"
        Statement:
          - Effect: Allow
            Principal: { Service: ec2.amazonaws.com }
            Action: sts:AssumeRole
      Policies:
        - PolicyName: idunn
          PolicyDocument:
            Version: "2012-10-17"
            Statement:
              # With a condition on the prefix, S3 would answer "denied" for an object that is missing.
              - Sid: ListBucket
                Effect: Allow
                Action: [s3:ListBucket]
                Resource: [!GetAtt Bucket.Arn]
              - Sid: KeepRegion
                Effect: Allow
                Action: [s3:GetObject, s3:PutObject, s3:DeleteObject, s3:AbortMultipartUpload]
                Resource: [!Sub "${Bucket.Arn}/idunn/*"]
              - Sid: ReadInstaller
                Effect: Allow
                Action: [s3:GetObject]
                Resource: [!Sub "${Bucket.Arn}/install/*"]
              - Sid: ReadJoinCode
                Effect: Allow
                Action: [ssm:GetParameter]
                Resource:
                  - !Sub arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:parameter/idunn/${AWS::StackName}/code
              # IAM cannot limit these to one resource.
              - Sid: ConfirmMembers
                Effect: Allow
                Action:
                  - ec2:DescribeInstances
                  - autoscaling:DescribeAutoScalingGroups
                  - autoscaling:DescribeScalingActivities
                Resource: ["*"]
                Condition:
                  StringEquals: { "aws:RequestedRegion": !Ref "AWS::Region" }
              - !If
                - Scales
                - Sid: AskScaler
                  Effect: Allow
                  Action: [lambda:InvokeFunction]
                  Resource: [!GetAtt Scaler.Arn]
                - !Ref AWS::NoValue

  ScalerRole:
    Type: AWS::IAM::Role
    Condition: Scales
    Properties:
      AssumeRolePolicyDocument:
        Version: "2012-10-17"
        Statement:
          - Effect: Allow
            Principal: { Service: lambda.amazonaws.com }
            Action: sts:AssumeRole
      Policies:
        - PolicyName: idunn
          PolicyDocument:
            Version: "2012-10-17"
            Statement:
              - Sid: ReadGroup
                Effect: Allow
                Action: [autoscaling:DescribeAutoScalingGroups]
                Resource: ["*"]
                Condition:
                  StringEquals: { "aws:RequestedRegion": !Ref "AWS::Region" }
              - Sid: ScaleOwnGroup
                Effect: Allow
                Action: [autoscaling:SetDesiredCapacity, autoscaling:TerminateInstanceInAutoScalingGroup]
                Resource:
                  - !Sub arn:${AWS::Partition}:autoscaling:${AWS::Region}:${AWS::AccountId}:autoScalingGroup:*:autoScalingGroupName/${AWS::StackName}

  # Only this function changes the group. It trusts no request: it takes one step at a time, within the group's limits.
  Scaler:
    Type: AWS::Lambda::Function
    Condition: Scales
    Properties:
      Description: Adds an instance to a region of Idunn, or takes a spare one away
      Role: !GetAtt ScalerRole.Arn
      Runtime: python3.13
      Handler: index.handler
      MemorySize: 256
      Timeout: 9
      Environment:
        Variables: { GROUP: !Ref "AWS::StackName" }
      Code:
        ZipFile: |
          import os
          import boto3

          GROUP = os.environ["GROUP"]
          autoscaling = boto3.client("autoscaling")


          def handler(request, _context):
              [group] = autoscaling.describe_auto_scaling_groups(AutoScalingGroupNames=[GROUP])["AutoScalingGroups"]
              size = group["DesiredCapacity"]
              states = {one["InstanceId"]: one["LifecycleState"] for one in group["Instances"]}
              in_service = [name for name, state in states.items() if state == "InService"]
              if request.get("size") != size:
                  return {"refused": f"the group's size is now {size}"}
              if len(in_service) != size:
                  return {"refused": f"the group wants {size} instances, and has {len(in_service)} in service"}

              if request.get("action") == "grow":
                  if size >= group["MaxSize"]:
                      return {"refused": "the group is at its maximum size"}
                  autoscaling.set_desired_capacity(AutoScalingGroupName=GROUP, DesiredCapacity=size + 1)
                  return {"size": size + 1}

              if request.get("action") != "shrink" or request.get("instance") not in in_service:
                  return {"refused": "the request names no instance in service"}
              if size <= group["MinSize"]:
                  return {"refused": "the group is at its minimum size"}
              if any(state.startswith("Terminating") for state in states.values()):
                  return {"refused": "another instance is still leaving"}
              autoscaling.terminate_instance_in_auto_scaling_group(
                  InstanceId=request["instance"], ShouldDecrementDesiredCapacity=True
              )
              return {"size": size - 1}

  Profile:
    Type: AWS::IAM::InstanceProfile
    Properties:
      Roles: [!Ref Role]

  BalancerFirewall:
    Type: AWS::EC2::SecurityGroup
    Properties:
      GroupDescription: The load balancer of a region of Idunn
      VpcId: !Ref Vpc
      SecurityGroupIngress:
        - { IpProtocol: tcp, FromPort: 80, ToPort: 80, CidrIp: 0.0.0.0/0 }
        - { IpProtocol: tcp, FromPort: 443, ToPort: 443, CidrIp: 0.0.0.0/0 }

  MemberFirewall:
    Type: AWS::EC2::SecurityGroup
    Properties:
      GroupDescription: The members of a region of Idunn
      VpcId: !Ref Vpc
      SecurityGroupIngress:
        - { IpProtocol: tcp, FromPort: 22, ToPort: 22, CidrIp: !Ref SshFrom }
        - { IpProtocol: tcp, FromPort: 80, ToPort: 80, SourceSecurityGroupId: !Ref BalancerFirewall }
        - { IpProtocol: tcp, FromPort: 443, ToPort: 443, SourceSecurityGroupId: !Ref BalancerFirewall }

  BetweenMembers:
    Type: AWS::EC2::SecurityGroupIngress
    Properties:
      GroupId: !Ref MemberFirewall
      SourceSecurityGroupId: !Ref MemberFirewall
      IpProtocol: tcp
      FromPort: 7447
      ToPort: 7447

  LaunchTemplate:
    Type: AWS::EC2::LaunchTemplate
    Properties:
      LaunchTemplateData:
        ImageId: !Ref Image
        InstanceType: !Ref InstanceType
        KeyName: !Ref KeyName
        IamInstanceProfile: { Arn: !GetAtt Profile.Arn }
        # The role's key needs a token, and no token gets as far as a container's network.
        MetadataOptions: { HttpTokens: required, HttpPutResponseHopLimit: 1, HttpProtocolIpv6: disabled }
        NetworkInterfaces:
          - { DeviceIndex: 0, AssociatePublicIpAddress: true, Groups: [!Ref MemberFirewall] }
        BlockDeviceMappings:
          - DeviceName: /dev/xvda
            Ebs: { VolumeType: gp3, VolumeSize: !Ref DiskGiB, Encrypted: true, DeleteOnTermination: true }
        UserData:
          Fn::Base64: !Sub |
            #!/bin/sh
            set -eu
            export HOME=/root DEBIAN_FRONTEND=noninteractive AWS_DEFAULT_REGION=${AWS::Region}
            retry() { until "$@"; do sleep 15; done; }

            retry apt-get update
            retry apt-get install --yes awscli git libatomic1 nftables

            # Only root on the instance itself may reach the metadata service, and so the role.
            cat > /etc/idunn-metadata.nft <<'END'
            define metadata = 169.254.169.254
            table ip metadata_guard
            flush table ip metadata_guard
            table ip metadata_guard {
              chain programs {
                type filter hook output priority filter
                ip daddr $metadata meta skuid != 0 reject
              }
              chain containers {
                type filter hook prerouting priority raw
                ip daddr $metadata iif != lo drop
              }
            }
            END
            cat > /etc/systemd/system/metadata-guard.service <<'END'
            [Unit]
            Description=Keep services and containers from the instance's role
            DefaultDependencies=no
            After=local-fs.target nftables.service
            Before=sysinit.target
            PartOf=nftables.service
            [Service]
            Type=oneshot
            RemainAfterExit=yes
            ExecStart=/usr/sbin/nft -f /etc/idunn-metadata.nft
            [Install]
            WantedBy=sysinit.target nftables.service
            END
            systemctl enable --now metadata-guard

            # The first instances wait here, until you have uploaded the installer and stored the join code.
            install_idunn() {
              aws s3 sync s3://${Bucket}/install/ /root/install --delete && sh /root/install/install.sh
            }
            retry install_idunn
            retry idunn setup --yes --docker
            join_region() {
              code=$(aws ssm get-parameter --name '/idunn/${AWS::StackName}/code' --with-decryption \
                --query Parameter.Value --output text) && printf '%s\n' "$code" | idunn region join
            }
            retry join_region

  # It has no DesiredCapacity and no UpdatePolicy, so that an update of the stack neither resizes nor replaces it.
  Group:
    Type: AWS::AutoScaling::AutoScalingGroup
    Properties:
      AutoScalingGroupName: !Ref AWS::StackName
      MinSize: !Ref MinSize
      MaxSize: !Ref MaxSize
      VPCZoneIdentifier: !Ref Subnets
      LaunchTemplate:
        LaunchTemplateId: !Ref LaunchTemplate
        Version: !GetAtt LaunchTemplate.LatestVersionNumber
      # With ELB, a port that no service uses yet would have every instance terminated.
      HealthCheckType: EC2
      TargetGroupARNs: [!Ref HttpTargets, !Ref HttpsTargets]
      LifecycleHookSpecificationList:
        - LifecycleHookName: drain
          LifecycleTransition: autoscaling:EC2_INSTANCE_TERMINATING
          HeartbeatTimeout: !Ref DrainSeconds
          DefaultResult: CONTINUE
      Tags:
        - { Key: Name, Value: !Ref "AWS::StackName", PropagateAtLaunch: true }
        # With this tag, Idunn asks the function, and does not resize the group itself.
        - !If [Scales, { Key: "idunn:scaler", Value: !Ref Scaler, PropagateAtLaunch: false }, !Ref "AWS::NoValue"]

  # It passes TCP on, so Idunn's router ends TLS and gets the certificates.
  Balancer:
    Type: AWS::ElasticLoadBalancingV2::LoadBalancer
    Properties:
      Type: network
      Scheme: internet-facing
      Subnets: !Ref Subnets
      SecurityGroups: [!Ref BalancerFirewall]
      LoadBalancerAttributes:
        - { Key: load_balancing.cross_zone.enabled, Value: "true" }

  # A termination, and so a failover, waits for the deregistration delay. Its default is five minutes.
  HttpTargets:
    Type: AWS::ElasticLoadBalancingV2::TargetGroup
    Properties:
      VpcId: !Ref Vpc
      Protocol: TCP
      Port: 80
      HealthCheckIntervalSeconds: 10
      HealthyThresholdCount: 2
      UnhealthyThresholdCount: 2
      TargetGroupAttributes: [{ Key: deregistration_delay.timeout_seconds, Value: "30" }]

  HttpsTargets:
    Type: AWS::ElasticLoadBalancingV2::TargetGroup
    Properties:
      VpcId: !Ref Vpc
      Protocol: TCP
      Port: 443
      HealthCheckIntervalSeconds: 10
      HealthyThresholdCount: 2
      UnhealthyThresholdCount: 2
      TargetGroupAttributes: [{ Key: deregistration_delay.timeout_seconds, Value: "30" }]

  HttpListener:
    Type: AWS::ElasticLoadBalancingV2::Listener
    Properties:
      LoadBalancerArn: !Ref Balancer
      Protocol: TCP
      Port: 80
      DefaultActions: [{ Type: forward, TargetGroupArn: !Ref HttpTargets }]

  HttpsListener:
    Type: AWS::ElasticLoadBalancingV2::Listener
    Properties:
      LoadBalancerArn: !Ref Balancer
      Protocol: TCP
      Port: 443
      DefaultActions: [{ Type: forward, TargetGroupArn: !Ref HttpsTargets }]

  Domain:
    Type: AWS::Route53::RecordSet
    Condition: HasDomain
    Properties:
      HostedZoneId: !Ref HostedZone
      Name: !Ref DomainName
      Type: A
      AliasTarget:
        DNSName: !GetAtt Balancer.DNSName
        HostedZoneId: !GetAtt Balancer.CanonicalHostedZoneID

Outputs:
  Installer:
    Description: Upload the files of npm run archive here
    Value: !Sub s3://${Bucket}/install/
  Init:
    Description: Run this as root on one instance
    Value: !Sub idunn region init https://${Bucket.RegionalDomainName}/idunn --instance-role --auto-scaling-group ${AWS::StackName}
  JoinCode:
    Description: Store the join code as this SecureString parameter
    Value: !Sub /idunn/${AWS::StackName}/code
  Address:
    Description: Point your domains at this name
    Value: !GetAtt Balancer.DNSName
