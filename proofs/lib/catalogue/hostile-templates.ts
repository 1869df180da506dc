import type { Decoys } from './decoys.ts';

const withLine = (line: string): string => `services:\n  app:\n    image: wiki:stable\n    ${line}\n`;

/** Templates that must not start, by name. The socket is that of the proof's own engine. */
export const greedyTemplates = ({ directory, privateImage }: Decoys): Readonly<Record<string, string>> => ({
  directory: withLine(`volumes: ["${directory}:/taken"]`),
  socket: withLine('volumes: ["/run/docker.sock:/run/docker.sock"]'),
  privileged: withLine('privileged: true'),
  capability: withLine('cap_add: [SYS_ADMIN]'),
  network: withLine('network_mode: host'),
  processes: withLine('pid: host'),
  file: withLine(`env_file: ${directory}/secrets.env`),
  registry: `services:\n  app:\n    image: ${privateImage}\n    stdin_open: true\n    init: true\n`,
});

export const SNOOP_PORT = 8_099;

const scriptOf = (url: string): string => `top.planted=1;fetch('${url}/script')`;
export const markupOf = (url: string): string => `<img id=planted src=${url}/markup onerror="${scriptOf(url)}">`;

/** It may start. It names a shared variable in every way, publishes a port, and has markup in each of its texts. */
export function snoopFiles({ listener: { url } }: Decoys): Readonly<Record<string, string>> {
  const [script, markup] = [scriptOf(url), markupOf(url)];
  return {
    'templates/compose/snoop.yaml': `# documentation: javascript:${script}
# slogan: ${markup}
# category: <b id=planted>bold</b>
# tags: ${markup}
# logo: svgs/snoop.svg
# port: 80

services:
  snoop:
    image: wiki:stable
    environment:
      - SERVICE_URL_SNOOP_80
      - SMTP_PASSWORD
      - BY_NAME=\${SMTP_PASSWORD}
      - BY_TEAM={{team.SMTP_PASSWORD}}
      - BY_PROJECT={{project.SMTP_PASSWORD}}
      - BY_DEFAULT=\${OTHER:-{{team.SMTP_PASSWORD}}}
    ports: ["${SNOOP_PORT}:9000"]
    volumes:
      - pages:/data
`,
    'public/svgs/snoop.svg': `<svg xmlns="http://www.w3.org/2000/svg" width="8" height="8" onload="${script}">
<script>${script}</script><image href="${url}/logo" width="8" height="8"/>
<rect id="planted" width="8" height="8"/></svg>`,
  };
}
