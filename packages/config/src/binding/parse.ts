import { type Digest, digestBytes, type Outcome, ok } from '@idunn/kernel';
import { type Document, isFault, parseWithDefaults } from '../document/document.ts';
import { refusedFaults } from '../document/fault.ts';
import { parseSections } from '../document/sections.ts';
import { checkCompose, withProjectDefaults } from '../project/binding.ts';
import { withoutTopLevel } from '../toml/lines.ts';
import { checkBinding } from './checks.ts';
import { checkForge } from './forge.ts';
import { checkPoll, checkWatchPaths, withPushPolling } from './poll.ts';
import { type Binding, bindingShape } from './schema.ts';
import { withServerGrants } from './server.ts';
import { checkSharedVariables } from './shared-variables.ts';

/** A valid binding, with its source file for reporting faults that are found later. */
export interface BindingDocument {
  readonly binding: Binding;
  readonly document: Document;
  /** SHA-256 over the exact bytes, except for `accept`: a consent must not outdate the version that waits for it. */
  readonly digest: Digest;
}

/** Parses a binding. A refusal lists all faults. `file` is the name that the faults show. */
export function parseBinding(source: string | Uint8Array, file: string): Outcome<BindingDocument> {
  const document = parseWithDefaults(source, file);
  if (isFault(document)) return refusedFaults([document]);
  const { sections, faults } = parseSections(bindingShape, document);
  const all = [
    ...faults,
    ...checkCompose(document, sections),
    ...checkBinding(document, sections),
    ...checkForge(document, sections),
    ...checkPoll(document, sections),
    ...checkWatchPaths(document, sections),
    ...checkSharedVariables(document, sections),
  ];
  if (all.length > 0) return refusedFaults(all);
  const binding = withProjectDefaults(withServerGrants(withPushPolling(sections as Binding), document), document);
  const digest = digestBytes(binding.accept === undefined ? source : withoutTopLevel(document.text, 'accept'));
  return ok({ binding, document, digest });
}
