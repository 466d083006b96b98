// This file has no imports, because Vite's configuration loads it too, to put the policy into the
// built pages for static hosts.

/**
 * What the lab's pages and threads may load and run: only the lab's own scripts, and WebAssembly,
 * but no `eval`. KaTeX and Mantine need inline styles. `ws:` and `wss:` allow a PeerServer on
 * another host, which a page's address can name. Chromium now and then loads images that are
 * `data:` links a second time as connections; nothing leaves the page with them.
 */
const contentPolicy = [
  "default-src 'none'",
  "script-src 'self' 'wasm-unsafe-eval'",
  "worker-src 'self'",
  "style-src 'self' 'unsafe-inline'",
  "img-src 'self' data: blob:",
  "font-src 'self' data:",
  "connect-src 'self' data: ws: wss:",
  "frame-src 'self'",
  "base-uri 'none'",
  "form-action 'none'",
].join('; ')

/**
 * Pages on a static host may also download the pretrained backbone from Hugging Face, which
 * redirects to other hosts of its own.
 */
export const staticHostPolicy = contentPolicy.replace(
  "connect-src 'self'",
  '$& https://huggingface.co https://*.huggingface.co https://*.hf.co',
)

/**
 * Returns the security headers of a response that only these ancestors may show in a frame.
 * `frame-ancestors` is only here, because browsers ignore it in a page's `<meta>` element.
 */
export const buildSecurityHeaders = (ancestors: readonly string[], policy = contentPolicy) => ({
  'Content-Security-Policy': `${policy}; frame-ancestors ${ancestors.join(' ') || "'none'"}`,
  'Cross-Origin-Resource-Policy': 'same-origin',
  'Referrer-Policy': 'no-referrer',
  'X-Content-Type-Options': 'nosniff',
})

/**
 * Static hosts cannot tell embedded pages from others, so all may be in frames of the same site.
 */
export const staticHostHeaders = buildSecurityHeaders(["'self'"], staticHostPolicy)
