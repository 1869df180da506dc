export { outermost } from '../copy/stores.ts';
export { type ForeignStore, packOriginals, startHelper, withOriginals } from './originals.ts';
export { returnStores, whyNoWayBack } from './return-stores.ts';
