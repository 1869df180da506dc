import { type Outcome, ok } from '@idunn/kernel';
import { type Document, faultAt, isFault, parseDocument } from '../document/document.ts';
import { type ConfigFault, refusedFaults } from '../document/fault.ts';
import { type Unsupported, unsupportedFaults } from '../document/features.ts';
import { parseSections, type Sections } from '../document/sections.ts';
import { type FleetFile, type FleetShape, fleetShape } from './schema.ts';

export interface FleetDocument {
  readonly fleet: FleetFile;
  readonly document: Document;
}

const unsupportedInFleet: readonly Unsupported[] = [
  { at: ['profiles', '*', 'placement'], feature: 'placements of profiles' },
];

/** Parses fleet.toml. A refusal lists all faults. `file` is the name that the faults show. */
export function parseFleet(source: string | Uint8Array, file: string): Outcome<FleetDocument> {
  const document = parseDocument(source, file);
  if (isFault(document)) return refusedFaults([document]);
  const { sections, faults } = parseSections(fleetShape, document);
  const remedy = 'Remove it, and set node in the binding of each service that runs on another machine.';
  const placements = unsupportedFaults(document, unsupportedInFleet).map((fault) => ({ ...fault, remedy }));
  const all = [...faults, ...placements, ...checkPorts(document, sections)];
  if (all.length > 0) return refusedFaults(all);
  return ok({ fleet: sections as FleetFile, document });
}

function checkPorts(document: Document, { ports }: Sections<FleetShape>): ConfigFault[] {
  if (ports === undefined || ports.from < ports.to) return [];
  const related = document.place(['ports', 'from']);
  return [faultAt(document, ['ports', 'to'], 'invalid-value', 'ports.to: it must be above ports.from', related)];
}
