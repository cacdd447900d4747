# Three nodes on one Docker host: docker compose -f deploy/compose.yaml up --build --wait
# See docs/guides/deploy.md.
name: stratakv

x-node: &node
  build:
    context: ..
    dockerfile: deploy/Dockerfile
  restart: unless-stopped
  # A node transfers its leaders for up to 10 s and then closes its engine. Docker would kill it after 10 s.
  stop_grace_period: 90s
  # A node sizes its caches by this limit. Without one, each of the three would plan with 75% of the host's memory.
  mem_limit: 2g
  ulimits:
    nofile: 65536
  read_only: true
  # For `stratakv doctor --data-dir` and `stratakv recover`.
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

# No service depends on another: none is healthy before a majority runs, and they may start in any order.
services:
  node1:
    <<: *node
    command: server --data-dir=/data/stratakv --join=node1:2379,node2:2379,node3:2379 --advertise-pd-addr=node1:2379
    volumes: ["node1:/data"]
    # Only the dashboard is published. The other ports have no authentication without TLS.
    ports: ["127.0.0.1:20180:20180"]
  node2:
    <<: *node
    command: server --data-dir=/data/stratakv --join=node1:2379,node2:2379,node3:2379 --advertise-pd-addr=node2:2379
    volumes: ["node2:/data"]
  node3:
    <<: *node
    command: server --data-dir=/data/stratakv --join=node1:2379,node2:2379,node3:2379 --advertise-pd-addr=node3:2379
    volumes: ["node3:/data"]

volumes:
  node1:
  node2:
  node3:
