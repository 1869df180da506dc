import type { Context } from '../context.ts';
import { printable } from '../render/print.ts';

/** After a restore on another server: which domains of these services do not point to it yet. */
export async function dnsAdvice({ client, json }: Context, targets: readonly string[]): Promise<string[]> {
  if (json) return [];
  const lists = await Promise.all(targets.map((target) => client.domains(target)));
  return lists.flatMap((list) => {
    if (!list.ok) return [];
    const { target, domains, dnsRecord } = list.value;
    const names = new Set(domains.flatMap(({ name, dns }) => (dns.verdict === 'here' ? [] : name)));
    return names.size === 0 ? [] : printable(`In DNS, ${target} now needs ${dnsRecord} for: ${[...names].join(', ')}`);
  });
}
