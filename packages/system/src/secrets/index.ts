export { decryptFor, encryptFor, openBox, type SealedBox, sealBox } from '@idunn/kernel';
export { alsoRefused, checkReadable, whyUnset } from './check.ts';
export { readSecret, type SecretSources, type StoredSecrets } from './gather.ts';
export { SECRET_KINDS, type SecretValue } from './records.ts';
export { createSecretStore, notSet, type SecretChange, type SecretStore, type SecretStoreOptions } from './store.ts';
