services:
  base:
    x-as: {hostnames: [tools.example.com], healthPath: /up}
