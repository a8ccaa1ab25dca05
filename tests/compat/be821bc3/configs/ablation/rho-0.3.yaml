# 30% of the heads global (Fig. 10).
base: routed.yaml
output: runs/ablation/rho-0.3
rho: 0.3
