import { type Digest, digestBytes, type Outcome, ok } from '@idunn/kernel';
import { type Document, isFault, parseWithDefaults } from '../document/document.ts';
import { refusedFaults } from '../document/fault.ts';
import { parseSections, type Sections } from '../document/sections.ts';
import { checkRecipe } from './checks.ts';
import { type Recipe, type RecipeShape, recipeShape } from './schema.ts';

/** A valid recipe, with its source file for reporting faults that are found later. */
export interface RecipeDocument {
  readonly recipe: Recipe;
  readonly document: Document;
  /** SHA-256 over the exact bytes. */
  readonly digest: Digest;
}

/** Parses a recipe. A refusal lists all faults. `file` is the name that the faults show. */
export function parseRecipe(source: string | Uint8Array, file: string): Outcome<RecipeDocument> {
  const document = parseWithDefaults(source, file);
  if (isFault(document)) return refusedFaults([document]);
  const { sections: written, faults } = parseSections(recipeShape, document);
  const sections = withStateSchema(written);
  const all = [...faults, ...checkRecipe(document, sections)];
  if (all.length > 0) return refusedFaults(all);
  return ok({ recipe: sections as Recipe, document, digest: digestBytes(source) });
}

/** The default is numbered, so that a recipe which later needs a second schema has a name for the first. */
function withStateSchema(sections: Sections<RecipeShape>): Sections<RecipeShape> {
  const { state, target = 'TARGET' } = sections;
  return state?.schema === '' ? { ...sections, state: { ...state, schema: `${target}/1` } } : sections;
}
