import type { CertificateAnswer, DomainList, RouteChange } from '@idunn/client';
import { issuedLine } from '../certificates/render.ts';
import { printable } from '../render/print.ts';
import { type Style, signsOf } from '../render/style.ts';

const STATES = { live: 'live', pending: 'saved, but not live yet', leaving: 'removed, but still live' };

function dnsLine({ verdict, detail }: RouteChange['dns'][number], style: Style): string {
  const { yes, no } = signsOf(style);
  return `${{ here: style.good(yes), missing: style.bad(no), unknown: style.note('?') }[verdict]} ${detail}`;
}

const certificateLines = (certificate: CertificateAnswer, style: Style): string[] => [
  certificate.valid ? issuedLine(certificate, style) : `${style.bad(signsOf(style).no)} no valid certificate yet`,
  ...(certificate.failure ? [printable(certificate.failure.reason), certificate.failure.remedy] : []),
];

export const renderDomains = ({ target, domains, password, warnings }: DomainList, style: Style): string[] => [
  ...(domains.length === 0 ? [`${target} has no domain. Add one: idunn domain add ${target} NAME`] : []),
  ...domains.flatMap(({ url, redirectsTo, state, dns, certificate }) => [
    `${style.bold(url)}  ${STATES[state]}${redirectsTo === null ? '' : `; redirects to ${redirectsTo}`}`,
    ...[dnsLine(dns, style), ...(certificate ? certificateLines(certificate, style) : [])].map((line) => `  ${line}`),
  ]),
  ...(password === null ? [] : [`The password for the user ${printable(password.user)} is ${STATES[password.state]}.`]),
  ...warnings,
];

export const renderDns = ({ dns }: RouteChange, style: Style): string[] => dns.map((check) => dnsLine(check, style));

export const renderRouteChange = ({ target, notes, dns, deployment }: RouteChange, style: Style): string[] => [
  ...notes.map(printable),
  ...dns.map((check) => dnsLine(check, style)),
  ...(deployment === null ? [`Nothing was deployed. idunn up ${target} applies what is saved.`] : []),
];
