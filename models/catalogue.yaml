# The models and weights that can be requested by name (oasis-models list). Add your own entries to
# ~/.config/oasis/catalogue.yaml, in the same format.
#
# `files` lists everything an entry needs, and `or` the same weights from elsewhere. An entry without
# `files` is stored next to this file, in `folder` (default: its name). `copies` lists the hashes of
# the same weights in other formats, so that oasis-convert can recognise and credit them. Sizes are
# in bytes. Hashes are those stated by the authors or by several independent users. Hugging Face
# URLs are pinned to a commit where one is known. `scale` is 4 unless stated. `weak_denoise` names
# the twin of a network that --denoise blends it with. A file's `from` is a URL, or
# pypi:NAME==VERSION for a wheel. Only Hugging Face files require `sha256`.

models:                          # for --model
  oasis-small-v3:
    summary: "The bundled OASIS, and the default. Faithful; denoises."
    author: "this project"
    licence: Apache-2.0
  oasis-mini:
    summary: "The paper's recipe in miniature. Denoises; no hallucinated detail."
    author: "this project"
    licence: Apache-2.0
  wan-mini:
    summary: "Miniature base model, to train OASIS on a CPU. It cannot upscale as it is."
    author: "this project"
    licence: Apache-2.0
  realesrgan-x4plus:
    summary: "Sharpest results, with hallucinated detail. For photos and videos."
    needs: "a GPU, or seconds per frame"
    author: "Xintao Wang et al."
    licence: BSD-3-Clause
    convert: realesrgan
    files:
      - name: RealESRGAN_x4plus.pth
        size: 67040989
        sha256: 4fa0d38905f75ac06eb49a7951b426670021be3018265fd191d2125df9d682f1
        from: https://github.com/xinntao/Real-ESRGAN/releases/download/v0.1.0/RealESRGAN_x4plus.pth
    copies:                      # ncnn's .bin
      - 713ee713b0353afaa27976f0563a64a5043bd70b9bd8936c2e26e25ebcdbcddf
  realesr-animevideov3:
    summary: "Fast, clean edges. For animation and compressed video; keeps heavy noise."
    author: "Xintao Wang et al."
    licence: BSD-3-Clause
    convert: realesrgan
    files:
      - name: realesr-animevideov3.pth
        size: 2504012
        sha256: b8a8376811077954d82ca3fcf476f1ac3da3e8a68a4f4d71363008000a18b75d
        from: https://github.com/xinntao/Real-ESRGAN/releases/download/v0.2.5.0/realesr-animevideov3.pth
    copies:
      - 548a36f9c3f4ab8da56cd3b13badf23968bee207b396dad14d04b830e5f2ab2d
  realesr-general-x4v3:
    summary: "Fast, for real footage. --denoise sets how much noise it removes."
    weak_denoise: realesr-general-wdn-x4v3
    author: "Xintao Wang et al."
    licence: BSD-3-Clause
    convert: realesrgan
    files:
      - name: realesr-general-x4v3.pth
        size: 4885111
        sha256: 8dc7edb9ac80ccdc30c3a5dca6616509367f05fbc184ad95b731f05bece96292
        from: https://github.com/xinntao/Real-ESRGAN/releases/download/v0.2.5.0/realesr-general-x4v3.pth
  realesr-general-wdn-x4v3:
    summary: "realesr-general-x4v3 with weak denoising: keeps grain."
    author: "Xintao Wang et al."
    licence: BSD-3-Clause
    convert: realesrgan
    files:
      - name: realesr-general-wdn-x4v3.pth
        size: 4885111
        sha256: 1641f8c4464b9f097c9fdda5589273713f67cf59f3d909e0bd688f0cee269dca
        from: https://github.com/xinntao/Real-ESRGAN/releases/download/v0.2.5.0/realesr-general-wdn-x4v3.pth
  realesrgan-x2plus:
    summary: "Like realesrgan-x4plus, at a quarter of its cost."
    needs: "a GPU, or seconds per frame"
    scale: 2
    author: "Xintao Wang et al."
    licence: BSD-3-Clause
    convert: realesrgan
    files:
      - name: RealESRGAN_x2plus.pth
        size: 67061725
        sha256: 49fafd45f8fd7aa8d31ab2a22d14d91b536c34494a5cfe31eb5d89c2fa266abb
        from: https://github.com/xinntao/Real-ESRGAN/releases/download/v0.2.1/RealESRGAN_x2plus.pth
  realesrgan-x4plus-anime:
    summary: "For drawings and animation; a third of the cost of realesrgan-x4plus."
    needs: "a GPU, or seconds per frame"
    author: "Xintao Wang et al."
    licence: BSD-3-Clause
    convert: realesrgan
    files:
      - name: RealESRGAN_x4plus_anime_6B.pth
        size: 17938799
        sha256: f872d837d3c90ed2e05227bed711af5671a6fd1c9f7d7e91c911a61f155e99da
        from: https://github.com/xinntao/Real-ESRGAN/releases/download/v0.2.2.4/RealESRGAN_x4plus_anime_6B.pth
  2xNomosUni_span_multijpg:
    summary: "Fast, for real footage and JPEG-compressed photos."
    scale: 2
    author: "Philip Hofmann"
    licence: CC-BY-4.0
    convert: realesrgan
    files:
      - name: 2xNomosUni_span_multijpg.safetensors
        size: 4461056
        sha256: bee2a9c082f2b8f6e7f5db504b36593c24a1a959511f587114c399ca58b9c92c
        from: https://huggingface.co/Phips/2xNomosUni_span_multijpg/resolve/ed6111c4cabdaf42b75e6535600d5370cce9e4e2/2xNomosUni_span_multijpg.safetensors
  flashvsr-plus-turbo:
    summary: "Streaming diffusion: temporally consistent, largely hallucinated detail."
    needs: "a GPU, 16 GB VRAM for 1080p"
    author: "OpenImagingLab"
    licence: Apache-2.0
    convert: flashvsr
    files:
      - name: dit.safetensors
        size: 5676070392
        sha256: 7862b92178176fa3aebc34c6c071daca6b56ab1dddb8e7ff9a01c47f5226ec8b
        from: https://huggingface.co/ruchangyao/FlashVSR_plus/resolve/46b79520946ac67dec94d1566490690953c7debc/turbo/dit.safetensors
      - name: lq_proj_in.safetensors
        size: 1151384272
        sha256: e77b378ae12342eefbb58f924256f362a151b93ce73dd32808fcdaca9c051496
        from: https://huggingface.co/ruchangyao/FlashVSR_plus/resolve/46b79520946ac67dec94d1566490690953c7debc/turbo/lq_proj_in.safetensors
      - &flashvsr_decoder
        name: TCDecoder.ckpt
        size: 189018333
        sha256: e224bdcf2f52745cbf4d393ff5374c2ba09e90285d5d19062d2bf63b915b6161
        from: https://huggingface.co/ruchangyao/FlashVSR_plus/resolve/46b79520946ac67dec94d1566490690953c7debc/TCDecoder.ckpt
      - &flashvsr_prompt
        name: posi_prompt.pth
        size: 4195504
        sha256: 4601107a11e4e11a936a6b79df579e54dbc99872132bf542151f0ffd65b4b1ef
        from: https://raw.githubusercontent.com/OpenImagingLab/FlashVSR_Plus/b548a2cc2c929d3d4676f2973abe27876ec4dee7/prompt_tensor/posi_prompt.pth
  flashvsr-plus-base:
    summary: "Like flashvsr-plus-turbo, but slightly sharper and slower."
    needs: "a GPU, 24 GB VRAM for 1080p"
    author: "OpenImagingLab"
    licence: Apache-2.0
    convert: flashvsr
    files:
      - name: dit.safetensors
        size: 5676070392
        sha256: 58d64c1f1b3a559bafb69bb014f3ab2745e800c89435afdc154966eb96bc7459
        from: https://huggingface.co/ruchangyao/FlashVSR_plus/resolve/46b79520946ac67dec94d1566490690953c7debc/base/dit.safetensors
      - name: lq_proj_in.safetensors
        size: 1151384272
        sha256: a1fe997f19060171db8dd4d58c30debc78ddfcc357b63481798792a38a356d8d
        from: https://huggingface.co/ruchangyao/FlashVSR_plus/resolve/46b79520946ac67dec94d1566490690953c7debc/base/lq_proj_in.safetensors
      - *flashvsr_decoder
      - *flashvsr_prompt
  flashvsr-v1.1:
    summary: "Second FlashVSR release, the predecessor of flashvsr-plus-base."
    needs: "a GPU, 24 GB VRAM for 1080p"
    author: "Junhao Zhuang et al."
    licence: Apache-2.0
    convert: flashvsr
    files:
      - name: diffusion_pytorch_model_streaming_dmd.safetensors
        size: 5676070392
        sha256: bd28180edcf3446c028e32fc6b731a80bf7e4da2ab4caac3186b9499964d37be
        from: https://huggingface.co/JunhaoZhuang/FlashVSR-v1.1/resolve/27561b186ded3402d7c975f4fd722e2885b6135f/diffusion_pytorch_model_streaming_dmd.safetensors
      - name: LQ_proj_in.ckpt
        size: 575694948
        sha256: d6d011cdaaba6a52645086caa08fa04124e746f6ca568140a24007591142bfd2
        from: https://huggingface.co/JunhaoZhuang/FlashVSR-v1.1/resolve/27561b186ded3402d7c975f4fd722e2885b6135f/LQ_proj_in.ckpt
      - *flashvsr_decoder
      - *flashvsr_prompt
  flashvsr-v1:
    summary: "First FlashVSR release. Unverified: its URLs are not pinned to a commit."
    needs: "a GPU, 24 GB VRAM for 1080p"
    author: "Junhao Zhuang et al."
    licence: Apache-2.0
    convert: flashvsr
    files:
      - name: diffusion_pytorch_model_streaming_dmd.safetensors
        size: 5676070392
        sha256: b05be65078a22000d8efdb6ce212133fd043255371c015329e9f3d31645c62c5
        from: https://huggingface.co/JunhaoZhuang/FlashVSR/resolve/main/diffusion_pytorch_model_streaming_dmd.safetensors
      - name: LQ_proj_in.ckpt
        sha256: 7ad76b2cc682d72e9521c5fa6bf15850c974c8aff9a04c92882b49c0517ffb94
        from: https://huggingface.co/JunhaoZhuang/FlashVSR/resolve/main/LQ_proj_in.ckpt
      - *flashvsr_decoder
      - *flashvsr_prompt
    or:                          # ModelScope's copy of the same files
      - name: diffusion_pytorch_model_streaming_dmd.safetensors
        size: 5676070392
        sha256: b05be65078a22000d8efdb6ce212133fd043255371c015329e9f3d31645c62c5
        from: https://www.modelscope.cn/models/AI-ModelScope/FlashVSR/resolve/master/diffusion_pytorch_model_streaming_dmd.safetensors
      - name: LQ_proj_in.ckpt
        sha256: 7ad76b2cc682d72e9521c5fa6bf15850c974c8aff9a04c92882b49c0517ffb94
        from: https://www.modelscope.cn/models/AI-ModelScope/FlashVSR/resolve/master/LQ_proj_in.ckpt
      - *flashvsr_decoder
      - *flashvsr_prompt
  oasis-student:
    summary: "Older model. Per frame and fast; --like starts from it."
    author: "this project"
    licence: Apache-2.0
  oasis-tiny:
    summary: "Older model. A miniature OASIS that denoises and deblocks."
    author: "this project"
    licence: Apache-2.0
  oasis-small-v2:
    summary: "Older model. Crisper than oasis-small-v3, but oversharpens soft footage."
    author: "this project"
    licence: Apache-2.0
  oasis-small:
    summary: "Older model. Kept for unfinished jobs and runs."
    author: "this project"
    licence: Apache-2.0

weights:                         # for training and evaluation
  wan2.1-t2v-1.3b:
    summary: "Base DiT and VAE for training a full-size OASIS (oasis-convert wan)."
    needs: "a GPU"
    author: "Wan Team, Alibaba"
    licence: Apache-2.0
    files:
      - name: diffusion_pytorch_model.safetensors
        size: 5676070424
        sha256: 96b6b242ca1c2f24e9d02cd6596066fab6d310e2d7538f33ae267cb18d957e8f
        from: https://huggingface.co/Wan-AI/Wan2.1-T2V-1.3B/resolve/37ec512624d61f7aa208f7ea8140a131f93afc9a/diffusion_pytorch_model.safetensors
      - name: Wan2.1_VAE.pth
        size: 507609880
        sha256: 38071ab59bd94681c686fa51d75a1968f64e470262043be31f7a094e442fd981
        from: https://huggingface.co/Wan-AI/Wan2.1-T2V-1.3B/resolve/37ec512624d61f7aa208f7ea8140a131f93afc9a/Wan2.1_VAE.pth
  wan2.1-umt5:
    summary: "Wan2.1 text encoder, to embed the empty prompt (oasis-convert wan --t5)."
    author: "Wan Team, Alibaba"
    licence: Apache-2.0
    files:
      - name: models_t5_umt5-xxl-enc-bf16.pth
        size: 11361920418
        sha256: 7cace0da2b446bbbbc57d031ab6cf163a3d59b366da94e5afe36745b746fd81d
        from: https://huggingface.co/Wan-AI/Wan2.1-T2V-1.3B/resolve/37ec512624d61f7aa208f7ea8140a131f93afc9a/models_t5_umt5-xxl-enc-bf16.pth
  taew2_1:
    summary: "TAEHV, a fast decoder for Wan2.1's latent (oasis-convert decoder)."
    author: "madebyollin"
    licence: MIT
    files:
      - name: taew2_1.safetensors
        size: 22642902
        sha256: 04766eac0221b5390b985ae3fdcca652cbb4b1e8b82b28ea7ff89dfad1b1a93f
        from: https://raw.githubusercontent.com/madebyollin/taehv/a1c8e6a2ba77b91f284ef98935ec5bd21a41d786/safetensors/taew2_1.safetensors
  lpips-alex:
    summary: "LPIPS with AlexNet, for the lpips metric."
    author: "Richard Zhang et al.; torchvision"
    licence: "BSD-2-Clause; BSD-3-Clause"
    files:
      - name: LPIPS_v0.1_alex-df73285e.pth
        size: 6009
        sha256: df73285e35b22355a2df87cdb6b70b343713b667eddbda73e1977e0c860835c0
        from: https://raw.githubusercontent.com/richzhang/PerceptualSimilarity/master/lpips/weights/v0.1/alex.pth
      - name: alexnet-owt-7be5be79.pth
        size: 244408911
        sha256: 7be5be791159472b1fbf3c69796f7cb30dca7ad8466c2df70058c37116cdee02
        from: https://download.pytorch.org/models/alexnet-owt-7be5be79.pth
    or:
      - name: LPIPS_v0.1_alex-df73285e.pth
        size: 6009
        sha256: df73285e35b22355a2df87cdb6b70b343713b667eddbda73e1977e0c860835c0
        member: lpips/weights/v0.1/alex.pth
        archive:
          name: lpips-0.1.4-py3-none-any.whl
          size: 53763
          sha256: fd537af5828b69d2e6ffc0a397bd506dbc28ca183543617690844c08e102ec5e
          from: "pypi:lpips==0.1.4"
      - name: alexnet-owt-7be5be79.pth
        size: 244408911
        sha256: 7be5be791159472b1fbf3c69796f7cb30dca7ad8466c2df70058c37116cdee02
        from: https://download.pytorch.org/models/alexnet-owt-7be5be79.pth
  lpips-vgg:
    summary: "LPIPS with VGG-16, for the perceptual loss (eq. 9) and lpips_vgg metric."
    author: "Richard Zhang et al.; torchvision"
    licence: "BSD-2-Clause; BSD-3-Clause"
    files:
      - name: LPIPS_v0.1_vgg-a78928a0.pth
        size: 7289
        sha256: a78928a0af1e5f0fcb1f3b9e8f8c3a2a5a3de244d830ad5c1feddc79b8432868
        member: lpips/weights/v0.1/vgg.pth
        archive:
          name: lpips-0.1.4-py3-none-any.whl
          size: 53763
          sha256: fd537af5828b69d2e6ffc0a397bd506dbc28ca183543617690844c08e102ec5e
          from: "pypi:lpips==0.1.4"
      - name: vgg16-397923af.safetensors   # torchvision's weights, as timm publishes them
        size: 553432986
        sha256: 57b026918159a6bf9faf8405c3a551903768e7138989d9c6224a14227203fad8
        from: https://huggingface.co/timm/vgg16.tv_in1k/resolve/b8d8aa2dd860af9233c8c67385a8097fd6c35d3f/model.safetensors
    or:
      - name: LPIPS_v0.1_vgg-a78928a0.pth
        size: 7289
        sha256: a78928a0af1e5f0fcb1f3b9e8f8c3a2a5a3de244d830ad5c1feddc79b8432868
        from: https://raw.githubusercontent.com/richzhang/PerceptualSimilarity/master/lpips/weights/v0.1/vgg.pth
      - name: vgg16-397923af.pth
        size: 553433881
        sha256: 397923af8e79cdbb6a7127f12361acd7a2f83e06b05044ddf496e83de57a5bf0
        from: https://download.pytorch.org/models/vgg16-397923af.pth
  dists:
    summary: "DISTS, for the dists metric. Needs lpips-vgg too."
    author: "Keyan Ding et al."
    licence: MIT
    files:
      - name: DISTS_weights-f5e65c96.pth
        size: 12288
        sha256: f5e65c96230b7f6ca995691647d482237e4cab8a50c5c4a5784f219ef0748218
        member: DISTS_pytorch/weights.pt
        archive:
          name: DISTS_pytorch-0.1-py3-none-any.whl
          size: 20501
          sha256: 73e54ce13e7cf3ca962ee8e433d129884ec3dc75e00a27af90525e1da760ac61
          from: "pypi:DISTS-pytorch==0.1"
    or:                          # from the authors' repository, for machines without pip
      - name: DISTS_weights-f5e65c96.pth
        size: 12288
        sha256: f5e65c96230b7f6ca995691647d482237e4cab8a50c5c4a5784f219ef0748218
        from: https://raw.githubusercontent.com/dingkeyan93/DISTS/1267d8cb626c98706db3697422701c56a85ebf2e/DISTS_pytorch/weights.pt
  raft:
    summary: "RAFT optical flow, for the warp loss (eq. 10) and the ewarp metric."
    author: "Zachary Teed, Jia Deng"
    licence: BSD-3-Clause
    files:                       # from ProPainter's release; RAFT's authors publish only a zip file
      - name: raft-things.pth
        size: 21108000
        sha256: fcfa4125d6418f4de95d84aec20a3c5f4e205101715a79f193243c186ac9a7e1
        from: https://github.com/sczhou/ProPainter/releases/download/v0.1.0/raft-things.pth
  dover:
    summary: "DOVER no-reference video quality model, for the dover metric."
    author: "Haoning Wu et al."
    licence: "S-Lab License 1.0, non-commercial"
    files:
      - name: DOVER.pth
        size: 239729097
        sha256: f4a42c0bbc94c94dd7409e7f40887d44c5c30314d1d09e7edf03cc35813b4838
        from: https://github.com/VQAssessment/DOVER/releases/download/v0.1.0/DOVER.pth
    or:                          # the authors' own copy
      - name: DOVER.pth
        size: 239729097
        sha256: f4a42c0bbc94c94dd7409e7f40887d44c5c30314d1d09e7edf03cc35813b4838
        from: https://huggingface.co/teowu/DOVER/resolve/main/DOVER.pth
  clip-iqa:
    summary: "CLIP RN50, converted for the clipiqa metric."
    author: "Alec Radford et al., OpenAI"
    licence: MIT
    convert: clip_iqa
    files:
      - name: open_clip_model.safetensors  # OpenAI's weights, as timm publishes them
        size: 408291932
        sha256: da0baa37fb2211eee5729ab69ed587eb10d48f5b7076ceeed01552fc3d4cb4ee
        from: https://huggingface.co/timm/resnet50_clip.openai/resolve/ec3d92cf63a5f9d591f0d611b736895966c73076/open_clip_model.safetensors
    or:
      - name: RN50.pt
        sha256: afeb0e10f9e5a86da6080e35cf09123aca3b358a0c3e3b6c78a7b63bc04b6762
        from: https://openaipublic.azureedge.net/clip/models/afeb0e10f9e5a86da6080e35cf09123aca3b358a0c3e3b6c78a7b63bc04b6762/RN50.pt
