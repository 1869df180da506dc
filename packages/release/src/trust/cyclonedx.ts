import { type Purl, parsePurl } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { z } from 'zod';

const COMPONENT_LIMIT = 100_000;

export interface SbomComponent {
  /** `null` if the SBOM gives no purl, so no rule can match the component. */
  readonly purl: Purl | null;
  readonly written: string;
}

const nested = z.array(z.unknown()).nullish();
const bomSchema = z.object({
  bomFormat: z.literal('CycloneDX'),
  specVersion: z.string().startsWith('1.'),
  metadata: z.object({ component: z.unknown().optional() }).nullish(),
  components: nested,
});
const componentSchema = z.object({ purl: z.string().nullish(), version: z.string().nullish(), components: nested });

const unreadable = (because: string): Outcome<never> => refused(refusal('sbom-unreadable', `The SBOM ${because}.`));

/** Every component of a CycloneDX document, including the product itself and nested components at any depth. */
export function readComponents(document: unknown): Outcome<SbomComponent[]> {
  const { data: bom } = bomSchema.safeParse(document);
  if (bom === undefined) return unreadable('is no CycloneDX 1.x document in JSON');
  const product = bom.metadata?.component ?? null;
  const levels = [product === null ? [] : [product], bom.components ?? []];
  const components: SbomComponent[] = [];
  // The loop appends nested lists to `levels`, and so visits every depth without recursion.
  for (const level of levels) {
    for (const entry of level) {
      const { data } = componentSchema.safeParse(entry);
      if (data === undefined) return unreadable('has a component that cannot be read');
      if (components.length === COMPONENT_LIMIT) return unreadable(`has more than ${COMPONENT_LIMIT} components`);
      const written = data.purl ?? '';
      const purl = parsePurl(written);
      if (purl === null && written !== '') return unreadable(`has the purl ${JSON.stringify(written.slice(0, 200))}`);
      components.push({ written, purl: purl && { ...purl, version: purl.version ?? (data.version || null) } });
      if (data.components) levels.push(data.components);
    }
  }
  return ok(components);
}
