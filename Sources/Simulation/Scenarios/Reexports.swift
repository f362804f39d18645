// Programs written for earlier releases find scenarios and reports in this module.
@_exported public import StarlingLab
