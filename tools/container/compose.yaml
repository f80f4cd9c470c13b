# Three durable members. Other services of this network connect to leasehold-0:7471,leasehold-1:7471,leasehold-2:7471.
# They authenticate nobody, so no port is published; see docs/operations/SECURITY.md.
x-member: &member
  image: leasehold
  restart: unless-stopped
  mem_limit: 1g
  stop_grace_period: 30s
  ulimits:
    nofile: 65536

x-settings: &settings
  LEASEHOLD_NODE_MEMORY: 256m
  LEASEHOLD_NODE_DATA: /data/node
  LEASEHOLD_NODE_MEMBERS: leasehold-0:7471,leasehold-1:7471,leasehold-2:7471

services:
  leasehold-0:
    <<: *member
    environment: {<<: *settings, LEASEHOLD_NODE_NODE: "0"}
    volumes: ["data-0:/data"]
  leasehold-1:
    <<: *member
    environment: {<<: *settings, LEASEHOLD_NODE_NODE: "1"}
    volumes: ["data-1:/data"]
  leasehold-2:
    <<: *member
    environment: {<<: *settings, LEASEHOLD_NODE_NODE: "2"}
    volumes: ["data-2:/data"]

volumes:
  data-0:
  data-1:
  data-2:
