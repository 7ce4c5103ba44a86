x-node: &node
  build: .
  stop_grace_period: 60s
  volumes: ["./runs:/runs"]
services:
  n1: {<<: *node, hostname: n1, command: ["--id", "1"]}
  n2: {<<: *node, hostname: n2, command: ["--id", "2"]}
  n3: {<<: *node, hostname: n3, command: ["--id", "3"]}
