/** Exports only the used parts of the official client, so that a bundle omits its thousand typed models. */
export { createConfiguration, HttpMethod, KubeConfig, RequestContext, Watch } from '@kubernetes/client-node';
