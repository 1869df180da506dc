export { machinePath } from '../document/fields.ts';
export { compileDeadlines } from '../plan/deadlines.ts';
export { stillGrantsManager } from '../plan/managers/managers.ts';
export { confinedForPreview } from '../plan/preview-build.ts';
export { checkServerSecret } from '../plan/server-store.ts';
export { checkServerUse } from '../servers/plan.ts';
export {
  binding,
  change,
  compileStatic,
  docsExample,
  examplePlan,
  exampleStaticPlan,
  factsFor,
  faultLine,
  faultLines,
  fleetOf,
  hostFacts,
  recipe,
  refusalOf,
  STATIC_BINDING,
  STATIC_RECIPE,
  valueOf,
} from './documents.ts';
export { keepingUnchanged, OUTLINE } from './project.ts';
