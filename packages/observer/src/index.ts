export { type Installation, observerInstallation } from './installation.ts';
export { OBSERVER_KINDS } from './ledger/records.ts';
