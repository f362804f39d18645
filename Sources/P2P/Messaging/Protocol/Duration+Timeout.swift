extension Duration {
    /// The duration limited to between zero and a century, so that no conversion or deadline can overflow.
    package var clampedTimeout: Duration { min(max(self, .zero), .seconds(100 * 365 * 86_400)) }
}
