export { checkReadable } from './check.ts';
export { decryptFor, encryptFor } from './cipher.ts';
export { readSecret, type SecretSources, type StoredSecrets } from './gather.ts';
export { SECRET_KINDS, type SecretValue } from './records.ts';
export { openBox, type SealedBox, sealBox } from './sealed-box.ts';
export { createSecretStore, notSet, type SecretChange, type SecretStore, type SecretStoreOptions } from './store.ts';
