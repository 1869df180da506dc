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

type Listed = Pick<DomainList, 'domains' | 'password' | 'login' | 'allow'>;

const listedLines = ({ domains, password, login, allow }: Listed, style: Style): string[] => [
  ...domains.flatMap(({ url, prefixes = [], redirectsTo, state, dns, certificate }) => [
    `${style.bold([url, ...prefixes.slice(1)].join(', '))}  ${STATES[state]}` +
      (redirectsTo === null ? '' : `; redirects to ${redirectsTo}`),
    ...[dnsLine(dns, style), ...(certificate ? certificateLines(certificate, style) : [])].map((line) => `  ${line}`),
  ]),
  ...(password === null ? [] : [`The password for the user ${printable(password.user)} is ${STATES[password.state]}.`]),
  ...(login ? [`The login is ${STATES[login.state]}. Open paths: ${login.open.join(', ') || 'none'}.`] : []),
  ...(allow ? [`The list of allowed addresses is ${STATES[allow.state]}: ${allow.addresses.join(', ')}.`] : []),
];

function websiteLines(website: NonNullable<DomainList['websites']>[number], all: DomainList, style: Style): string[] {
  const { name, isFirst, to, urls, state, stripsPrefix, health } = website;
  const domains = all.domains.filter((domain) => domain.website === (isFirst ? undefined : name));
  const traits = [stripsPrefix && 'without the path', health && `health path ${health}`].filter(Boolean);
  const lines = [
    ...(domains.length === 0 ? urls.map((url) => `${style.bold(url)}  ${STATES[state]}`) : []),
    ...listedLines({ ...website, domains }, style),
  ];
  return [[`${name} ${signsOf(style).arrow} ${to ?? name}`, ...traits].join(', '), ...lines.map((line) => `  ${line}`)];
}

export function renderDomains(list: DomainList, style: Style): string[] {
  const { target, domains, websites = [], warnings } = list;
  return [
    ...(domains.length === 0 ? [`${target} has no domain. Add one: idunn domain add ${target} NAME`] : []),
    ...(websites.length > 1
      ? websites.flatMap((website) => websiteLines(website, list, style))
      : listedLines(list, style)),
    ...warnings,
  ];
}

export const renderDns = ({ dns }: Pick<RouteChange, 'dns'>, style: Style): string[] =>
  dns.map((check) => dnsLine(check, style));

export const renderRouteChange = ({ target, notes, dns, deployment }: RouteChange, style: Style): string[] => [
  ...notes.map(printable),
  ...dns.map((check) => dnsLine(check, style)),
  ...(deployment === null ? [`Nothing was deployed. idunn up ${target} applies what is saved.`] : []),
];
