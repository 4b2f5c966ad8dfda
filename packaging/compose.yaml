# A three-node cluster on one machine. See docs/operating/containers.md.
name: brusio

x-node: &node
  image: brusio
  environment:
    BRUSIOD_DATA: /var/lib/brusio/node
    BRUSIOD_HTTP: ":5000"
    BRUSIOD_REDIS: ":6379"
    BRUSIOD_LISTEN: "0.0.0.0:5100"
    BRUSIOD_TOKEN_FILE: /run/secrets/token
    BRUSIOD_KEY_FILE: /run/secrets/key
    # Every node is named, because a shared name would list only the containers that are running.
    BRUSIOD_JOIN: node1:5100,node2:5100,node3:5100
  secrets: [token, key]
  restart: unless-stopped
  stop_grace_period: 60s
  healthcheck:
    # The image has no curl, so bash sends the request.
    test:
      - CMD
      - bash
      - -c
      - >-
        exec 3<>/dev/tcp/127.0.0.1/5000 && printf 'GET /readyz HTTP/1.0\r\n\r\n' >&3
        && head -n 1 <&3 | grep -q ' 200 '
    interval: 2s
    timeout: 5s
    # Failures during this period do not count, so that a node has time to catch up.
    start_period: 1h

# A Sentinel announces the port on which it listens, so each one is published under the same number.
services:
  node1:
    <<: *node
    command: [--init, --advertise-peer, "node1:5100", --advertise-sentinel, "127.0.0.1:6379", --sentinel, ":26379"]
    ports: ["127.0.0.1:5000:5000", "127.0.0.1:6379:6379", "127.0.0.1:26379:26379"]
    volumes: ["node1:/var/lib/brusio"]
  node2:
    <<: *node
    command: [--init, --advertise-peer, "node2:5100", --advertise-sentinel, "127.0.0.1:6380", --sentinel, ":26380"]
    ports: ["127.0.0.1:5001:5000", "127.0.0.1:6380:6379", "127.0.0.1:26380:26380"]
    volumes: ["node2:/var/lib/brusio"]
  node3:
    <<: *node
    command: [--init, --advertise-peer, "node3:5100", --advertise-sentinel, "127.0.0.1:6381", --sentinel, ":26381"]
    ports: ["127.0.0.1:5002:5000", "127.0.0.1:6381:6379", "127.0.0.1:26381:26381"]
    volumes: ["node3:/var/lib/brusio"]

volumes:
  node1:
  node2:
  node3:

secrets:
  token:
    file: secrets/token
  key:
    file: secrets/key
