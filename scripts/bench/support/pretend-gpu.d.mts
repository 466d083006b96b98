/** @param times estimates for the gradient of a batch, and for a kernel on whole vectors */
export declare function pretendGpu(times: { stepMs: number; vectorMs: number }): void
