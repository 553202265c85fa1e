nodeId: n2
dataDir: /var/lib/belfry
join:
  - n1.belfry.internal:8700
  - n3.belfry.internal:8700
apiAddr: 0.0.0.0:8600
apiAdvertise: n2.belfry.internal:8600
apiTls: off
peerAddr: "[::]:8700"
peerAdvertise: n2.belfry.internal:8700
masterKeyFile: /etc/belfry/master.keys
peerTlsCert: /etc/belfry/peer.pem
peerTlsKey: /etc/belfry/peer.key
peerTlsCa: /etc/belfry/ca.pem
leaseTtl: 2s
maxEventBytes: 512KiB
deliverySlots: 1024
egressPorts: [443, 8443]
