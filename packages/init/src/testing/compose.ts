import type { Files } from './proposed.ts';

/** A project that uses each rule of the specification that the reader follows. */
export const EVERY_RULE: Files = {
  '.env': `# comment
export TAG=4
EMPTY=
QUOTED="a \\"b\\"\\n$TAG" # comment
LITERAL='$TAG # not a comment'
BARE = one#two $TAG # comment
NESTED=\${MISSING:-\${TAG}x}
YAML: style
COMPOSE_PROFILES=on
`,
  'web.env': 'FROM_FILE=$TAG\nBEATEN=file\nTAG\nLAST=first\n',
  'later.env': 'BEFORE=$LAST\nLAST=second\nAFTER=$LAST $BEATEN\n',
  'base/common.yml': `services:
  root: { build: ./ctx, volumes: ["./d:/d", "old:/same"], environment: [A=root, B=root], expose: [1] }
  base: { extends: root, command: base, environment: { B: base }, env_file: own.env }
`,
  'base/own.env': 'OWN=1',
  'more/.env': 'TAG=9\nINNER=in',
  'more/compose.yml': 'services: { inner: { image: "inner:$TAG$INNER", volumes: ["./x:/x:ro"] } }',
  'compose.yml': `include: [more/compose.yml]
x-common: &common
  restart: always
  environment: &variables { SHARED: yes, ID: 123456789012345678 }
services:
  web:
    <<: *common
    image: acme/web:\${TAG}
    env_file: [web.env, later.env, { path: none.env, required: false }]
    command: serve --name "a b" 'c $$D' e\\ f
    environment:
      <<: *variables
      BEATEN: own
      DEFAULTS: \${EMPTY:-a}/\${EMPTY-b}/\${MISSING-c}/\${TAG:+d}/\${EMPTY:+e}/\${EMPTY+f}/\${MISSING:-{g}}/$$TAG
      VALUES: $QUOTED|$LITERAL|$BARE|$NESTED|$YAML
      TAG:
      GONE: 1
    ports: ["127.0.0.1:8080:80", 53:53/udp, { target: 443, published: "8443" }]
    depends_on: [child]
    healthcheck: { test: curl localhost }
  child:
    extends: { file: base/common.yml, service: base }
    volumes: [{ type: volume, source: new, target: /same, read_only: true }, /anonymous]
    ports: ["1:1"]
    profiles: [on]
  off: { image: off, profiles: [off] }
volumes: { old: {}, new: {} }
`,
  'deploy/prod.yml': `services:
  web:
    entrypoint: [run]
    environment: { GONE: !reset null, NEW: "" }
    volumes: ["./data:/data"]
    depends_on: { inner: { condition: service_healthy } }
  child: { command: [own], ports: !override ["2:2"] }
`,
};
