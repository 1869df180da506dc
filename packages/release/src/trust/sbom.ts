import { covers, type Publisher, parsePurl, type TrustPolicy } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { SBOM_PREDICATE } from './attestation.ts';
import { readComponents } from './cyclonedx.ts';
import { publisherText, type TrustFacts } from './facts.ts';
import { isAmong } from './publisher.ts';
import type { Signatures } from './signatures.ts';

const SHOWN_LIMIT = 5;

/** Only an SBOM that one of `trusted` signed counts. If there are several, none may list a forbidden component. */
export function checkSbom(
  rules: NonNullable<TrustPolicy['sbom']>,
  trusted: readonly Publisher[],
  { verified }: Signatures,
  file: string,
): Outcome<TrustFacts> {
  // Some tools add the version of the specification to the predicate type.
  const sboms = verified.filter(({ predicateType }) => `${predicateType}/`.startsWith(`${SBOM_PREDICATE}/`));
  const trustedSboms = sboms.filter(({ signer }) => isAmong(trusted, signer));
  if (trustedSboms.length === 0 && rules.required) {
    const untrustedNote = sboms[0] === undefined ? '' : ` It has one by ${publisherText(sboms[0].signer)}.`;
    return refused(refusal('sbom-missing', `The package has no SBOM by a signer that ${file} trusts.${untrustedNote}`));
  }
  const forbidden = Map.groupBy(
    rules.forbidden.flatMap((text) => parsePurl(text) ?? []),
    ({ name }) => name,
  );
  const facts: string[] = [];
  for (const { signer, predicate } of trustedSboms) {
    const components = readComponents(predicate);
    if (!components.ok) return components;
    const hits = components.value.filter(
      ({ purl }) => purl && forbidden.get(purl.name)?.some((rule) => covers(rule, purl)),
    );
    if (hits.length > 0) {
      const names = [...new Set(hits.map(({ written }) => written))];
      const more = names.length > SHOWN_LIMIT ? ` and ${names.length - SHOWN_LIMIT} more` : '';
      const reason = `The SBOM lists ${names.slice(0, SHOWN_LIMIT).join(', ')}${more}, which ${file} forbids.`;
      return refused(refusal('sbom-forbidden', reason));
    }
    const unnamed = components.value.filter(({ purl }) => purl === null).length;
    const note = unnamed === 0 ? '' : ` (${unnamed} without a purl)`;
    facts.push(`${components.value.length} components${note}, signed by ${publisherText(signer)}`);
  }
  return ok({ sbom: facts[0] ?? 'none' });
}
