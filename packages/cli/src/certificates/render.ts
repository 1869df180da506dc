import type { CertificateAnswer, CertificateList } from '@idunn/client';
import { dateTimeOf, plural } from '../render/format.ts';
import { printable } from '../render/print.ts';
import { type Style, signsOf } from '../render/style.ts';
import { table } from '../render/table.ts';

export function renderCertificates({ certificates }: CertificateList, style: Style): string[] {
  if (certificates.length === 0) {
    return ['No running service asks for a certificate; a binding does with acme = true under [route.tls].'];
  }
  const head = ['name', 'targets', 'expires', 'challenge', 'next order'].map((word) => style.dim(word));
  const rows = certificates.map(({ name, targets, valid, issued, nextOrderAt, wildcard }) => {
    const expires = issued === null ? 'no certificate' : dateTimeOf(issued.expiresAt);
    const next = nextOrderAt === null ? 'under way' : dateTimeOf(nextOrderAt);
    const challenge = wildcard ?? (name.startsWith('*.') ? 'dns-01' : (issued?.challenge ?? '-'));
    return [style.bold(name), targets.join(', '), valid ? expires : style.bad(expires), challenge, next];
  });
  const failed = certificates.flatMap(({ name, failures, failure, wildcard }) =>
    failure === null || certificates.some((other) => other.name === wildcard)
      ? []
      : [
          '',
          `${style.bad(name)}: ${plural(failures, 'order')} failed. ${printable(failure.reason)}`,
          `  ${failure.remedy}`,
        ],
  );
  return [...table([head, ...rows]), ...failed];
}

export function issuedLine({ name, issued }: CertificateAnswer, style: Style): string {
  const until = issued === null ? '' : ` until ${dateTimeOf(issued.expiresAt)}`;
  return `${style.good(signsOf(style).yes)} ${name} has a certificate${until}`;
}
